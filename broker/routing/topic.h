// topic exchanges: binding keys are patterns of words that are separated by dots. `*` matches one
// word, `#` any number of words.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "base/containers/copy_on_write.h"
#include "base/containers/persistent_map.h"
#include "broker/routing/destination_set.h"
#include "broker/routing/route_input.h"
#include "broker/routing/route_scratch.h"
#include "broker/routing/topic_words.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// An edge of the trie.
struct TopicStep {
  enum class Kind : uint8_t { kWord, kStar, kHash };
  Kind kind = Kind::kWord;
  TopicWordId word;
};

class TopicNode;

// The edges for words. Most nodes have at most one, which is stored in place.
class TopicBranches {
 public:
  bool empty() const { return !first_; }
  const TopicNode* Find(TopicWordId word) const {
    if (word == first_word_) return first_.get();
    const base::CopyOnWrite<TopicNode>* node = others_.Find(word);
    return node == nullptr ? nullptr : node->get();
  }
  base::CopyOnWrite<TopicNode>& Edit(TopicWordId word);
  void Erase(TopicWordId word);

 private:
  TopicWordId first_word_;
  base::CopyOnWrite<TopicNode> first_;  // If it is empty, others_ is empty too.
  base::PersistentMap<TopicWordId, base::CopyOnWrite<TopicNode>, TopicWordIdHash> others_;
};

// A node in the trie of all patterns. It represents the first words of patterns.
class TopicNode {
 public:
  // `steps` is the rest of a pattern.
  void Add(std::span<const TopicStep> steps, Destination destination);
  void Remove(std::span<const TopicStep> steps, Destination destination);

  bool IsLeaf() const { return words_.empty() && !star_ && !hash_; }
  bool empty() const { return IsLeaf() && destinations_.empty(); }

 private:
  friend class TopicMatch;

  base::CopyOnWrite<TopicNode>& Edit(TopicStep step);

  TopicBranches words_;
  base::CopyOnWrite<TopicNode> star_;
  base::CopyOnWrite<TopicNode> hash_;
  DestinationSet destinations_;  // Of the patterns that end here.
};

// Compares a key with all patterns at once: reads the key word by word, and keeps the set of trie
// nodes that the words so far lead to. Each node is in the set at most once, and a node after a `#`
// remains in it. So a key with n words visits each node at most n times. (The simple recursive
// algorithm tries each split of the key at every `#`. With patterns such as `#.a.#.a.#` its time
// grows polynomially with the length of the key.)
class TopicRouter {
 public:
  void Add(const cluster::Binding& binding, Destination destination);
  void Remove(const cluster::Binding& binding, Destination destination);
  void Route(const RouteInput& input, RouteScratch* scratch) const;

 private:
  TopicDictionary dictionary_;
  base::CopyOnWrite<TopicNode> root_;
};

}  // namespace warren::broker
