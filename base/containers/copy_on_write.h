// CopyOnWrite: a shared value that is copied before it is changed.
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

namespace warren::base {

// A pointer to a shared T. Edit() copies the value first if other pointers share it. Copying the
// pointer costs one atomic increment. A default-constructed pointer holds no value.
//
// Thread safety: like shared_ptr. Different pointers that share a value may be used, copied and
// destroyed on different threads at the same time. One pointer must not be modified while another
// thread uses it.
template <typename T>
class CopyOnWrite {
 public:
  CopyOnWrite() = default;
  explicit CopyOnWrite(T value) : cell_(new Cell(std::move(value))) {}
  CopyOnWrite(const CopyOnWrite& other) noexcept : cell_(other.cell_) {
    if (cell_ != nullptr) cell_->references.fetch_add(1, std::memory_order_relaxed);
  }
  CopyOnWrite(CopyOnWrite&& other) noexcept : cell_(std::exchange(other.cell_, nullptr)) {}
  CopyOnWrite& operator=(CopyOnWrite other) noexcept {
    std::swap(cell_, other.cell_);
    return *this;
  }
  ~CopyOnWrite() {
    if (cell_ != nullptr && cell_->references.fetch_sub(1, std::memory_order_acq_rel) == 1) {
      delete cell_;
    }
  }

  explicit operator bool() const { return cell_ != nullptr; }
  const T* get() const { return cell_ == nullptr ? nullptr : &cell_->value; }
  const T& operator*() const { return cell_->value; }  // Requires: the pointer holds a value.
  const T* operator->() const { return &cell_->value; }

  // Returns the value for modification. Creates it if there is none, and copies it if it is shared.
  // The reference is valid until the pointer is copied.
  T& Edit() {
    if (cell_ == nullptr) {
      cell_ = new Cell(T());
    } else if (cell_->references.load(std::memory_order_acquire) != 1) {
      *this = CopyOnWrite(T(cell_->value));
    }
    return cell_->value;
  }

 private:
  struct Cell {
    explicit Cell(T held) : value(std::move(held)) {}
    std::atomic<uint32_t> references{1};
    T value;
  };

  Cell* cell_ = nullptr;
};

}  // namespace warren::base
