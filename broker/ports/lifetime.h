// Lifetime: lets callbacks outlive the object that they call.
#pragma once

#include <memory>
#include <utility>

namespace warren::broker {

// A member of the object. Thread safety: the object's thread. Other threads may hold, move and
// destroy the callbacks, but must not call them.
class Lifetime {
 public:
  Lifetime() = default;
  Lifetime(const Lifetime&) = delete;
  Lifetime& operator=(const Lifetime&) = delete;

  // Returns a callback that calls `fn`, unless the lifetime has ended by then.
  template <typename Fn>
  auto Guard(Fn fn) {
    if (token_ == nullptr) token_ = std::make_shared<char>();
    return [token = std::weak_ptr(token_), fn = std::move(fn)](auto&&... arguments) mutable {
      if (!token.expired()) fn(std::forward<decltype(arguments)>(arguments)...);
    };
  }
  // Disables all earlier callbacks, like the destructor.
  void End() { token_.reset(); }

 private:
  std::shared_ptr<char> token_;
};

}  // namespace warren::broker
