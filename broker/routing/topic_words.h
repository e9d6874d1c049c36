// TopicWords and TopicDictionary: the words of routing keys.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/containers/persistent_map.h"
#include "base/identity.h"

namespace warren::broker {

// The words of a key are separated by dots and may be empty: "." has two. The key "" has none.
class TopicWords {
 public:
  explicit TopicWords(std::string_view key) : rest_(key), more_(!key.empty()) {}

  bool more() const { return more_; }
  std::string_view Take() {  // Requires: more()
    const size_t dot = rest_.find('.');
    const std::string_view word = rest_.substr(0, dot);
    more_ = dot != std::string_view::npos;
    rest_.remove_prefix(more_ ? dot + 1 : rest_.size());
    return word;
  }

 private:
  std::string_view rest_;
  bool more_;
};

using TopicWordId = base::Identity<struct TopicWordIdTag>;
struct TopicWordIdHash {
  uint64_t operator()(TopicWordId word) const { return word.value(); }
};

// Assigns a number to each word of the patterns. A routing key's words are looked up here once, and
// then compared as numbers. A value that shares memory with its copies.
class TopicDictionary {
 public:
  // Returns an empty id if no pattern contains the word.
  TopicWordId Find(std::string_view word) const {
    const Entry* entry = words_.Find(word);
    return entry == nullptr ? TopicWordId() : entry->id;
  }
  // Adds a use of the word.
  TopicWordId Add(std::string_view word) {
    Entry& entry = words_.Edit(word);
    if (entry.uses++ == 0) entry.id = TopicWordId(++last_);
    return entry.id;
  }
  // Removes a use of the word. Requires: there is one.
  void Remove(std::string_view word) {
    if (--words_.Edit(word).uses == 0) words_.Erase(word);
  }

 private:
  struct Entry {
    TopicWordId id;
    uint64_t uses = 0;
  };

  base::PersistentMap<std::string, Entry> words_;
  uint64_t last_ = 0;
};

}  // namespace warren::broker
