#include "formats/amqp10/conversion/shown_message.h"

#include <algorithm>
#include <initializer_list>
#include <string>

#include "formats/amqp10/conversion/table_writer.h"
#include "formats/amqp10/conversion/to_amqp091.h"
#include "formats/amqp10/sections.h"

namespace warren::amqp10 {
namespace {

class SectionsTable {
 public:
  explicit SectionsTable(amqp::Table* out) : out_(*out) {}

  void AddList(const char* section, const Value& list,
               std::initializer_list<std::string_view> names) {
    Elements fields = list.elements();
    for (const std::string_view name : names) {
      if (const Value field = fields.Next(); !field.is_null()) AddField(name, field);
    }
    End(section);
  }
  void AddMap(const char* section, const Value& map) {
    for (Elements elements = map.elements(); !elements.AtEnd() && left_ > 0;) {
      const Value key = elements.Next();
      AddField(
          key.AsText() ? std::string(key.data()) : std::to_string(key.AsUnsigned().value_or(0)),
          elements.Next());
    }
    End(section);
  }

 private:
  // A table has times in seconds, so a timestamp is shown as its milliseconds.
  void AddField(std::string_view name, const Value& value) {
    constexpr size_t kBytesPerField = 16;
    left_ -= std::min(left_, kBytesPerField);
    TableWriter writer(&fields_, left_);
    const std::optional<int64_t> ms = value.AsTimestamp();
    if (!(ms ? writer.LongField(name, *ms) : writer.Field(name, value)))
      out_.Set("is_incomplete", true);
  }
  void End(const char* section) {
    if (!fields_.empty())
      out_.Set(section, amqp::TableView(fields_).Decode().value_or(amqp::Table()));
    left_ -= std::min(left_, fields_.size());
    fields_.clear();
  }

  amqp::Table& out_;
  std::string fields_;
  size_t left_ = size_t{16} << 10;
};

}  // namespace

ShownMessage ShownMessage::Of(const base::Bytes& message) {
  Sections sections;
  if (Sections::Parse(message.view(), &sections, kMessageElementsMax) != SectionsFault::kNone)
    return {{}, message};
  ShownMessage shown{{}, BodyOf(message, sections)};
  SectionsTable table(&shown.sections);
  table.AddList("header", sections.header, {"durable", "priority", "ttl"});
  table.AddList("properties", sections.properties,
                {"message_id", "user_id", "to", "subject", "reply_to", "correlation_id",
                 "content_type", "content_encoding", "absolute_expiry_time", "creation_time",
                 "group_id", "group_sequence", "reply_to_group_id"});
  table.AddMap("message_annotations", sections.message_annotations);
  table.AddMap("footer", sections.footer);
  table.AddMap("application_properties", sections.application_properties);
  const bool is_data = sections.body_kind.value_or(Section::kData) == Section::kData;
  const Value& first = sections.first_body_section;
  const bool is_plain = sections.body_kind == Section::kValue && first.AsBytes();
  if (is_plain) shown.body = base::Bytes::Copy(first.data());
  shown.sections.Set("body", is_data    ? "data"
                             : is_plain ? (first.AsText() ? "string" : "binary")
                             : sections.body_kind == Section::kValue ? "encoded value"
                                                                     : "encoded sequence");
  const Properties of = Properties::Of(sections.properties);
  shown.fits_amqp091 =
      is_data &&
      std::ranges::all_of(
          std::initializer_list<Value>{sections.footer, of.to, of.subject, of.absolute_expiry_time,
                                       of.group_sequence, of.reply_to_group_id},
          &Value::is_null);
  return shown;
}

}  // namespace warren::amqp10
