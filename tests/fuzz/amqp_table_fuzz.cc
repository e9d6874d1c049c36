// Fuzz target: AMQP field tables and message properties. Decoded data must encode and decode to the
// same again.
//
// Tables are equal if their encodings are equal. Their values cannot be compared, because NaN is
// not equal to itself.
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "amqp/table.h"
#include "base/bytes.h"
#include "base/check.h"

namespace warren::amqp {
namespace {

void TryTable(std::string_view bytes) {
  const TableView view(bytes);
  const absl::StatusOr<Table> table = view.Decode();
  WARREN_CHECK(view.IsValid() == table.ok());
  if (!table.ok()) {
    WARREN_CHECK(absl::IsInvalidArgument(table.status()));
    view.Find("count");  // Must also work if the error is after the field.
    return;
  }
  WARREN_CHECK(table->size() <= kTableFieldsMax);
  WARREN_CHECK(Encodable(*table));
  const std::string encoded = EncodeTable(*table);
  WARREN_CHECK(encoded.size() <= bytes.size());  // Shorter if a name occurred twice.
  const absl::StatusOr<Table> again = TableView(encoded).Decode();
  WARREN_CHECK(again.ok() && again->size() == table->size());
  WARREN_CHECK(EncodeTable(*again) == encoded);
  WARREN_CHECK(again->ToText() == table->ToText());
  if (table->empty()) return;
  const auto& [name, value] = *std::prev(table->end());  // The last field needs the longest search.
  WARREN_CHECK(view.Has(name) && view.Find(name).has_value());
  WARREN_CHECK(TableView(encoded).Find(name)->tag() == value.tag());
}

void TryProperties(std::string_view bytes) {
  const absl::StatusOr<PropertiesView> view = PropertiesView::Parse(bytes);
  const absl::StatusOr<Properties> properties = Properties::Decode(bytes);
  if (!properties.ok()) {
    WARREN_CHECK(absl::IsInvalidArgument(properties.status()));
    // PropertiesView does not check the headers.
    WARREN_CHECK(!view.ok() || view->headers().has_value());
    return;
  }
  WARREN_CHECK(view.ok());
  WARREN_CHECK(view->user_id() == properties->user_id);
  WARREN_CHECK(view->expiration() == properties->expiration);
  WARREN_CHECK(view->priority() == properties->priority);
  WARREN_CHECK(view->timestamp() == properties->timestamp);
  const std::string encoded = properties->Encode();
  WARREN_CHECK(encoded.size() <= bytes.size());
  if (!properties->headers) WARREN_CHECK(encoded == bytes);
  const absl::StatusOr<Properties> again = Properties::Decode(encoded);
  WARREN_CHECK(again.ok() && again->Encode() == encoded);
}

}  // namespace

void FuzzTable(std::string_view input) {
  // An exact copy, so that a sanitizer detects reads after its end.
  const base::Bytes bytes = base::Bytes::Copy(input);
  TryTable(bytes.view());
  TryProperties(bytes.view());
}

}  // namespace warren::amqp

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::amqp::FuzzTable({reinterpret_cast<const char*>(data), size});
  return 0;
}
