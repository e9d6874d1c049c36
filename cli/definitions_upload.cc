#include "cli/definitions_upload.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/preview.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using DefinitionsStub = admin::v1::DefinitionsAdmin::Stub;
template <typename Stub, typename Reply>
using UploadMethod =
    std::unique_ptr<grpc::ClientWriter<admin::v1::Piece>> (Stub::*)(grpc::ClientContext*, Reply*);

constexpr size_t kPieceBytes = size_t{1} << 20;

template <typename Stub, typename Reply>
absl::StatusOr<Reply> Upload(Node& node, UploadMethod<Stub, Reply> method, const std::string& text,
                             admin::v1::Piece piece) {
  WARREN_RETURN_IF_ERROR(node.Connect());
  Stub stub(node.channel());
  const auto context = node.NewContext();
  Reply reply;
  const auto writer = (stub.*method)(context.get(), &reply);
  for (size_t at = 0; at < text.size(); at += kPieceBytes) {
    piece.set_text(text.substr(at, kPieceBytes));
    if (!writer->Write(piece)) break;  // Finish() returns the reason.
  }
  writer->WritesDone();
  WARREN_RETURN_IF_ERROR(node.Explained(writer->Finish()));
  node.NoteWarnings(*context);
  return reply;
}

}  // namespace

absl::Status ImportDefinitions(Call& call, const std::string& text, admin::v1::Piece settings) {
  WARREN_ASSIGN_OR_RETURN(
      const admin::v1::Imported imported,
      Upload(call.node(), &DefinitionsStub::ImportDefinitions, text, std::move(settings)));
  for (const std::string& each : imported.left_out()) {
    call.output().Remark(absl::StrCat("skipped: ", each));
  }
  call.output().Remark(imported.left_out().empty() ? "all definitions were imported"
                                                   : "all other definitions were imported");
  return absl::OkStatus();
}

absl::Status ImportQuietly(Call& call, const std::string& text) {
  WARREN_ASSIGN_OR_RETURN(
      const admin::v1::Imported imported,
      Upload(call.node(), &DefinitionsStub::ImportDefinitions, text, admin::v1::Piece()));
  if (imported.left_out().empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("cannot import ", imported.left_out(0)));
}

absl::Status PreviewImport(Call& call, const std::string& text, admin::v1::Piece settings) {
  WARREN_ASSIGN_OR_RETURN(const admin::v1::Preview preview,
                          Upload(call.node(), &Previews::PreviewImport, text, std::move(settings)));
  PrintPreview(preview, &call.output());
  return absl::OkStatus();
}

absl::StatusOr<admin::v1::Imported> TryImport(Call& call, const std::string& text) {
  return Upload(call.node(), &DefinitionsStub::CheckDefinitions, text, admin::v1::Piece());
}

}  // namespace warren::cli
