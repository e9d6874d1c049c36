// Filter: selects messages by their properties.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/status/statusor.h"

#include "formats/amqp10/sections.h"

namespace warren::amqp10 {

// Thread safety: immutable.
class Filter {
 public:
  static constexpr uint64_t kStepsMax = 4'000'000;  // For one message; about 10 ms.

  struct Work {
    int64_t now_ms = 0;  // Since 1970.
    uint64_t steps = 0;

    bool IsExhausted() const { return steps > kStepsMax; }
  };

  virtual ~Filter() = default;
  // Also returns true if the work is exhausted before the result is known.
  bool Selects(const Sections& message, Work* work) const {
    return Matches(message, work) || work->IsExhausted();
  }

 private:
  virtual bool Matches(const Sections& message, Work* work) const = 0;
};

using FilterPointer = std::shared_ptr<const Filter>;

// These return INVALID_ARGUMENT, with a text for the client.

// Each argument is a map or null. All entries must match. A null value matches anything. A string
// that begins with "&p:" or "&s:" is a prefix or a suffix; "&&" stands for "&".
absl::StatusOr<FilterPointer> MakePropertyFilter(const Value& properties,
                                                 const Value& application_properties);
absl::StatusOr<FilterPointer> MakeSqlFilter(std::string_view sql);

}  // namespace warren::amqp10
