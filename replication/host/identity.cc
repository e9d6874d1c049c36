#include "replication/host/identity.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"

#include "base/crc32c.h"
#include "base/status_macros.h"
#include "replication/log/disk/replace_file.h"

namespace warren::replication {
namespace {

constexpr char kFirstLine[] = "warren node identity 1";
constexpr size_t kFileBytesMax = 4096;

// Readable lines, followed by their checksum.
std::string Format(const NodeIdentity& identity) {
  std::string text =
      absl::StrCat(kFirstLine, "\ncluster ", identity.cluster, "\nnode ", identity.node.value(),
                   "\nname ", identity.name, "\nincarnation ", identity.incarnation.value(), "\n");
  absl::StrAppendFormat(&text, "crc %08x\n", base::Crc32c(text));
  return text;
}

std::optional<std::string> Field(absl::string_view line, absl::string_view name) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(line, absl::MaxSplits(' ', 1));
  if (parts.first != name || parts.second.empty()) return std::nullopt;
  return std::string(parts.second);
}

std::optional<NodeIdentity> Parse(absl::string_view text) {
  const std::vector<absl::string_view> lines = absl::StrSplit(text, '\n');
  if (lines.size() != 7 || lines[0] != kFirstLine) return std::nullopt;
  NodeIdentity identity;
  const auto cluster = Field(lines[1], "cluster");
  const auto node = Field(lines[2], "node");
  const auto name = Field(lines[3], "name");
  const auto incarnation = Field(lines[4], "incarnation");
  if (!cluster || !node || !name || !incarnation) return std::nullopt;
  uint64_t number = 0;
  if (!absl::SimpleAtoi(*node, &number) || number == 0) return std::nullopt;
  identity.node = NodeId(number);
  if (!absl::SimpleAtoi(*incarnation, &number)) return std::nullopt;
  identity.incarnation = Incarnation(number);
  identity.cluster = *cluster;
  identity.name = *name;
  if (Format(identity) != text) return std::nullopt;
  return identity;
}

absl::Status CheckWanted(const NodeIdentity& found, const WantedIdentity& wanted,
                         const std::string& directory) {
  const auto contradiction = [&directory](absl::string_view what, const std::string& is,
                                          const std::string& want) {
    return absl::FailedPreconditionError(
        absl::StrCat("identity: ", directory, " belongs to ", what, " '", is, "', not '", want,
                     "'; restore the previous setting, or use an empty directory for a new node"));
  };
  if (found.cluster != wanted.cluster) {
    return contradiction("cluster", found.cluster, wanted.cluster);
  }
  if (found.name != wanted.name) return contradiction("the node", found.name, wanted.name);
  if (!wanted.node.IsNone() && found.node != wanted.node) {
    return contradiction("the node with id", absl::StrCat(found.node.value()),
                         absl::StrCat(wanted.node.value()));
  }
  return absl::OkStatus();
}

}  // namespace

// No node starts twice within a millisecond.
Incarnation FirstIncarnationAt(absl::Time now) {
  return Incarnation(static_cast<uint64_t>(std::max<int64_t>(absl::ToUnixMillis(now), 1)));
}

absl::StatusOr<std::optional<NodeIdentity>> ReadIdentity(log::FileSystem* files,
                                                         const std::string& directory) {
  const std::string path = directory + "/identity";
  const absl::StatusOr<std::string> text = log::ReadSmallFile(files, path, kFileBytesMax);
  if (absl::IsNotFound(text.status())) return std::optional<NodeIdentity>();
  if (!text.ok()) return text.status();
  std::optional<NodeIdentity> found = Parse(*text);
  if (found.has_value()) return found;
  return absl::DataLossError(absl::StrCat("identity: ", path,
                                          " is damaged. It contains the node's identity. Restore "
                                          "the file, or start a new node with an empty directory"));
}

absl::StatusOr<NodeIdentity> OpenIdentity(log::FileSystem* files, const std::string& directory,
                                          const WantedIdentity& wanted,
                                          const std::function<uint64_t()>& random) {
  if (wanted.cluster.empty() || wanted.name.empty()) {
    return absl::InvalidArgumentError(
        "identity: the names of the node and its cluster are required");
  }
  WARREN_RETURN_IF_ERROR(files->CreateDirectories(directory));
  NodeIdentity identity;
  WARREN_ASSIGN_OR_RETURN(const std::optional<NodeIdentity> found, ReadIdentity(files, directory));
  if (found.has_value()) {
    WARREN_RETURN_IF_ERROR(CheckWanted(*found, wanted, directory));
    identity = *found;
    identity.incarnation = identity.incarnation + 1;
  } else {
    identity.cluster = wanted.cluster;
    identity.name = wanted.name;
    identity.node = wanted.node;
    identity.incarnation = wanted.first_incarnation;
    // 63 bits, as the codecs require.
    while (identity.node.IsNone()) identity.node = NodeId(random() >> 1);
  }
  WARREN_RETURN_IF_ERROR(log::ReplaceFile(files, directory, "identity", Format(identity)));
  return identity;
}

}  // namespace warren::replication
