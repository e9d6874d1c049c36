#include "protocols/stream/user_id_check.h"

#include <optional>

#include "broker/access/user_names.h"
#include "formats/amqp10/sections.h"
#include "formats/stream/chunk.h"

namespace warren::broker::stream_protocol {

bool UserIdCheck::Read(std::string_view message) {
  return amqp10::IsOneDataSection(message) ||
         amqp10::VisitUserIds(message, [this](std::string_view named) {
           if (named.empty() || named == allowed_ || refusal_) return;
           refusal_ = CheckUserId(*connection_.principal(), named,
                                  {*connection_.platform().topology(), connection_.vhost(),
                                   connection_.config().backend_of_plain_names});
           allowed_ = named;
         });
}

bool UserIdCheck::Allows(const stream::Entry& entry) {
  bool is_readable = false;
  if (!entry.sub_batch) {
    is_readable = Read(entry.data);
  } else if (entry.sub_batch->compression == stream::Compression::kNone) {
    stream::EntryReader reader(entry.data);
    is_readable = true;
    while (const std::optional<stream::Entry> inner = reader.Next()) {
      if (inner->sub_batch || !Read(inner->data)) is_readable = false;
    }
    is_readable = is_readable && reader.AtEnd();
  }
  if (!is_readable && connection_.stream_config().refuses_unreadable &&
      !connection_.principal()->HasTag(*connection_.platform().topology(), "impersonator")) {
    refusal_ = amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                            "the user-id of a compressed or malformed message cannot be checked; "
                            "see warren.stream.refuse_unreadable");
  }
  return !refusal_;
}

}  // namespace warren::broker::stream_protocol
