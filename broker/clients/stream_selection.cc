#include "broker/clients/stream_selection.h"

#include <memory>
#include <span>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/ports/link_extensions.h"
#include "broker/ports/stream_handle.h"
#include "cluster/access/fingerprint.h"

namespace warren::broker {

cluster::Refusal SelectFromStream(const cluster::Queue& queue, const amqp::Table& arguments,
                                  const ClientPlatform& platform, std::string_view user,
                                  Consumer::Options* options) {
  using amqp::Refuse;
  using amqp::ReplyCode;
  const std::string name =
      absl::StrCat("stream queue '", queue.name, "' in vhost '", queue.vhost, "'");
  if (options->prefetch == 0 && !options->has_client_credit) {
    return Refuse(ReplyCode::kPreconditionFailed, "consumer prefetch count is not set for " + name);
  }
  if (!options->holds_messages()) {
    return Refuse(ReplyCode::kNotImplemented, "automatic acknowledgement not supported by " + name);
  }
  const amqp::Value* const offset = arguments.Find("x-stream-offset");
  const auto start = stream::OffsetSpecOf(offset, {absl::ToUnixMillis(platform.wall_now())});
  if (!start) {
    return Refuse(
        ReplyCode::kPreconditionFailed,
        absl::StrCat("failed consuming from ", name, ": invalid_max_age; x-stream-offset ",
                     "must be first, last, next, a number, a timestamp or an age"));
  }
  // The protocol may have set the fields that have no argument.
  StreamSelection selection =
      options->selection == nullptr ? StreamSelection() : *options->selection;
  selection.start = *start;
  selection.filter_values.clear();
  selection.wants_envelopes |= options->wants_sections;
  if (const amqp::Value* const filter = arguments.Find("x-stream-filter")) {
    const amqp::Array* const values = filter->AsArray();
    for (const amqp::Value& each : values ? std::span(*values) : std::span(filter, 1)) {
      selection.filter_values.push_back(*each.AsString());
    }
  }
  if (selection.filter_values.size() > kFilterValuesMax) {
    return Refuse(ReplyCode::kPreconditionFailed,
                  absl::StrCat("x-stream-filter has more than ", kFilterValuesMax, " values"));
  }
  const amqp::Value* const unfiltered = arguments.Find("x-stream-match-unfiltered");
  selection.matches_unfiltered = unfiltered != nullptr && *unfiltered->AsBool();
  // The rest of the frame is for its own fields, and for the headers of links.
  selection.properties_bytes_max = platform.config->frame_bytes_max - 1024;
  if (options->link) {  // It starts again if an operator gives it another offset.
    const auto name_of = [offset](uint64_t link) {
      const uint64_t id =
          cluster::Fingerprint(absl::StrCat(link), offset == nullptr ? "" : offset->ToText());
      return absl::StrCat(std::string(kLinkPositionPrefix), absl::Hex(id));
    };
    selection.resume_as = name_of(options->link->id.value());
    if (const amqp::Value* const instead = arguments.Find(kLinkStartArgument)) {
      selection.start =
          stream::OffsetSpecOf(instead, {absl::ToUnixMillis(platform.wall_now())}).value_or(*start);
      const amqp::Value* const rewind = arguments.Find(kLinkRewindArgument);
      selection.is_rewound = rewind != nullptr && rewind->AsBool().value_or(false);
    }
    for (const std::string_view argument : {kLinkLatestArgument, kLinkLatestTimeArgument}) {
      const amqp::Value* const latest = arguments.Find(argument);
      const auto limit = stream::OffsetSpecOf(latest, {absl::ToUnixMillis(platform.wall_now())});
      if (latest != nullptr && limit) selection.resume_limits.push_back(*limit);
    }
    const amqp::Value* const family = arguments.Find(kLinkFamilyArgument);
    if (family != nullptr && family->AsString() != nullptr)
      selection.else_resume_as = name_of(cluster::Fingerprint(user, *family->AsString()));
    // Only operators can define links without a user. A user must not get a share for each link.
    selection.owner =
        LinkOwner(user.empty() ? options->link->id.value() : cluster::Fingerprint(user));
  }
  options->selection = std::make_shared<StreamSelection>(std::move(selection));
  return std::nullopt;
}

}  // namespace warren::broker
