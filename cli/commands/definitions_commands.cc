#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>
#include <iterator>

#include "absl/strings/str_cat.h"

#include "cli/building.h"
#include "cli/definitions_upload.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using Definitions = admin::v1::DefinitionsAdmin::Stub;

// Only JSON is supported. RabbitMQ has a second format.
absl::Status CheckFormat(const Call& call) {
  const std::string format = call.Get("format", "json");
  if (format == "json") return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("--format: only json is supported, not ", format));
}

// The file contains password hashes, so only its owner may read it.
absl::Status WriteFile(const std::string& path, std::string_view text) {
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (file < 0) return absl::InvalidArgumentError(absl::StrCat(path, ": ", std::strerror(errno)));
  int fault = 0;
  while (!text.empty() && fault == 0) {
    const ssize_t written = write(file, text.data(), text.size());
    if (written < 0) {
      fault = errno == EINTR ? 0 : errno;
    } else {
      text.remove_prefix(static_cast<size_t>(written));
    }
  }
  if (close(file) != 0 && fault == 0) fault = errno;
  if (fault == 0) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(path, ": ", std::strerror(fault)));
}

absl::Status Export(Call& call) {
  WARREN_RETURN_IF_ERROR(CheckFormat(call));
  admin::v1::ExportDefinitionsRequest request;
  WARREN_RETURN_IF_ERROR(call.Fill(&request));
  std::string text;
  WARREN_RETURN_IF_ERROR(
      call.node().Read(&Definitions::ExportDefinitions, request,
                       [&text](const admin::v1::Piece& piece) { text += piece.text(); }));
  text += "\n";
  if (call.Get("file") == "-") {
    call.output().Write(text);
    return absl::OkStatus();
  }
  WARREN_RETURN_IF_ERROR(WriteFile(call.Get("file"), text));
  call.PrintResult(admin::v1::Done());
  return absl::OkStatus();
}

absl::StatusOr<std::string> ReadText(const std::string& path) {
  if (path == "-") return std::string{std::istreambuf_iterator<char>(std::cin), {}};
  std::ifstream file(path, std::ios::binary);
  if (!file) return absl::InvalidArgumentError(absl::StrCat("cannot read ", path));
  return std::string{std::istreambuf_iterator<char>(file), {}};
}

template <auto kSend>
absl::Status Import(Call& call) {
  WARREN_RETURN_IF_ERROR(CheckFormat(call));
  WARREN_ASSIGN_OR_RETURN(const std::string text, ReadText(call.Get("file", "-")));
  admin::v1::Piece settings;
  settings.set_vhost(call.Get("vhost"));
  settings.set_pause_links(call.Has("pause-links"));
  return kSend(call, text, settings);
}

constexpr Option kFormat{"format", "name", "json"};

}  // namespace

CommandGroup DefinitionsCommands() {
  return {"Definitions",
          {
              {.name = "export_definitions",
               .help = "Export all definitions as JSON: users with password hashes, virtual hosts, "
                       "queues, exchanges, bindings, policies; no messages. With --vhost, export "
                       "one virtual host in a form that can be imported into another.",
               .arguments = {{"file", "output file; \"-\" for the standard output"}},
               .options = {kFormat},
               .done = "definitions were written to {file}",
               .timeout = absl::Minutes(10),
               .run = Export},
              {.name = "import_definitions",
               .help = "Import definitions from a JSON file, also one exported by RabbitMQ. Either "
                       "all definitions are applied or none. Existing queues, exchanges and "
                       "bindings stay; existing users, policies and other settings are updated. "
                       "Files with the definitions of one virtual host are imported into --vhost.",
               .arguments = {{"file", "input file; default or \"-\": the standard input",
                              Count::kOptional}},
               .options = {kFormat,
                           {"pause-links", "", "import shovels and upstreams as paused"},
                           {"skip-if-unchanged", "",
                            "accepted and ignored: importing the same file again changes nothing"}},
               .timeout = absl::Minutes(10),
               .run = Import<ImportDefinitions>,
               .preview = Import<PreviewImport>},
          }};
}

}  // namespace warren::cli
