// Dry runs of commands.
#pragma once

#include <utility>

#include "cli/building.h"
#include "proto/preview.grpc.pb.h"

namespace warren::cli {

using Previews = admin::v1::PreviewAdmin::Stub;

// Prints a table of the changes and a summary, or one JSON object.
void PrintPreview(const admin::v1::Preview& preview, Output* output);

// Returns a function for Command::preview or Command::run.
template <typename Request>
std::function<absl::Status(Call&)> AsksForPreview(
    UnaryMethod<Previews, Request, admin::v1::Preview> method, Edit<Request> edit = nullptr) {
  return [method, edit = std::move(edit)](Call& call) -> absl::Status {
    Request request;
    WARREN_RETURN_IF_ERROR(call.Fill(&request));
    if (edit) edit(call, &request);
    admin::v1::Preview preview;
    WARREN_RETURN_IF_ERROR(call.node().Ask(method, request, &preview));
    PrintPreview(preview, &call.output());
    return absl::OkStatus();
  };
}

}  // namespace warren::cli
