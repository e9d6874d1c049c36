// SecretList: an immutable list of secrets, such as the URIs of a link.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <memory>
#include <utility>
#include <vector>

#include "absl/hash/hash.h"

#include "base/secret.h"

namespace warren::base {

// Copies share the list, so a definition needs its memory once, however many links it has.
//
// Thread safety: copies may be used on different threads.
class SecretList {
 public:
  SecretList() = default;
  SecretList(std::initializer_list<Secret> secrets) : SecretList(std::vector<Secret>(secrets)) {}
  explicit SecretList(std::vector<Secret> secrets)
      : all_(std::make_shared<const std::vector<Secret>>(std::move(secrets))) {
    for (const Secret& each : *all_) hash_ = absl::HashOf(hash_, each.Reveal());
  }

  size_t size() const { return all_ == nullptr ? 0 : all_->size(); }
  const Secret& operator[](size_t place) const { return (*all_)[place]; }
  const Secret& front() const { return all_->front(); }
  size_t hash() const { return hash_; }  // Differs between processes.

 private:
  std::shared_ptr<const std::vector<Secret>> all_;
  size_t hash_ = 0;
};

}  // namespace warren::base
