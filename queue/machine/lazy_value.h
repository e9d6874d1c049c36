// LazyValue: a value that is allocated when it is first changed.
#pragma once

#include <memory>

namespace warren::queue {

// Reads as a default-constructed T until Make() is called. Saves memory for large parts of a state
// that most queues never use. Copying copies the value.
template <typename T>
class LazyValue {
 public:
  LazyValue() = default;
  LazyValue(const LazyValue& other) : value_(Copy(other)) {}
  LazyValue(LazyValue&&) noexcept = default;
  LazyValue& operator=(const LazyValue& other) {
    if (this != &other) value_ = Copy(other);
    return *this;
  }
  LazyValue& operator=(LazyValue&&) noexcept = default;
  ~LazyValue() = default;

  const T& operator*() const { return value_ != nullptr ? *value_ : Empty(); }
  const T* operator->() const { return &**this; }

  // Returns the value for modification and allocates it if necessary.
  T& Make() {
    if (value_ == nullptr) value_ = std::make_unique<T>();
    return *value_;
  }

 private:
  static const T& Empty() {
    static const T empty;
    return empty;
  }
  static std::unique_ptr<T> Copy(const LazyValue& other) {
    return other.value_ != nullptr ? std::make_unique<T>(*other.value_) : nullptr;
  }

  std::unique_ptr<T> value_;
};

}  // namespace warren::queue
