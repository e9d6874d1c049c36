#include "cli/preview.h"

#include <string>

#include "absl/strings/str_cat.h"

namespace warren::cli {
namespace {

std::string MessagesText(uint64_t count) {
  return absl::StrCat(count, count == 1 ? " message" : " messages");
}

std::string LossText(const admin::v1::Preview& preview) {
  if (preview.has_messages_lost()) {
    return preview.messages_lost() == 0 ? "no message" : MessagesText(preview.messages_lost());
  }
  if (preview.messages_lost_at_least() == 0) return "an unknown number of messages";
  return absl::StrCat("at least ", MessagesText(preview.messages_lost_at_least()));
}

}  // namespace

void PrintPreview(const admin::v1::Preview& preview, Output* output) {
  if (output->WritesJson()) return output->Show(preview);
  Command table{.name = "", .help = ""};
  table.row = admin::v1::PreviewedChange::descriptor();
  table.columns = {"action", "kind", "vhost", "name", "messages_lost", "detail"};
  output->BeginRows(ColumnsOf(table, {}));
  for (const admin::v1::PreviewedChange& each : preview.changes()) output->AddRow(each);
  output->EndRows("");
  if (preview.changes_omitted() > 0)
    output->Warn(absl::StrCat(preview.changes_omitted(), " more changes are not listed"));
  for (const admin::v1::Preview::Skipped& each : preview.skipped())
    output->Remark(absl::StrCat("would be skipped: ", each.object(), ": ", each.reason()));
  const uint64_t changes =
      static_cast<uint64_t>(preview.changes_size()) + preview.changes_omitted();
  if (changes == 0) return output->Remark("dry run: nothing would change");
  output->Remark(absl::StrCat("dry run: ", changes, changes == 1 ? " object" : " objects",
                              " would change, and ", LossText(preview),
                              " would be removed at once"));
}

}  // namespace warren::cli
