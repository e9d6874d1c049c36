// Fuzz target: the SQL of filters. The input is a filter, a line end, and a message.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "formats/amqp10/filters/filter.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace amqp10 = warren::amqp10;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const size_t end = input.find('\n');
  const auto filter = amqp10::MakeSqlFilter(input.substr(0, end));
  amqp10::Sections message;
  if (!filter.ok() ||
      amqp10::Sections::Parse(input.substr(end + 1), &message) != amqp10::SectionsFault::kNone)
    return 0;
  amqp10::Filter::Work work;
  (*filter)->Selects(message, &work);
  WARREN_CHECK(work.steps < amqp10::Filter::kStepsMax + 1000 * (size + 1));
  return 0;
}
