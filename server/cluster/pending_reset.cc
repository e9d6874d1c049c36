#include "server/cluster/pending_reset.h"

#include <array>
#include <filesystem>
#include <memory>
#include <sstream>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

#include "base/crc32c.h"
#include "base/status_macros.h"
#include "proto/admin.pb.h"
#include "replication/host/identity.h"
#include "replication/log/disk/posix_file_system.h"
#include "replication/log/disk/replace_file.h"
#include "server/cluster/peer_admin_clients.h"
#include "server/cluster/recovery_files.h"

namespace warren::server {
namespace {

using replication::NodeId;
using replication::PeerAddress;

constexpr char kName[] = "fresh-start";
constexpr char kFirstLine[] = "warren fresh start 1";
constexpr size_t kFileBytesMax = size_t{1} << 20;
// All files of a node except the lock file, which is in use. Other files in the directory are kept.
constexpr auto kFiles =
    std::to_array<const char*>({"identity", "peers", "reserve", "own_definitions", "clock",
                                "spare_clock", "origin", kRecoveredFile, kSupersededFile});
constexpr std::array kFolders = {"log", "store", "streams"};
// An answer requires two entries of the catalog.
constexpr absl::Duration kAnswerTimeout = absl::Seconds(15);
constexpr absl::Duration kRetryInterval = absl::Milliseconds(100);

void WritePeers(const char* word, const std::vector<PeerAddress>& peers, std::string* text) {
  for (const PeerAddress& peer : peers) {
    absl::StrAppend(text, word, " ", peer.node.value(), " ", peer.name, " ", peer.address, "\n");
  }
}

std::string Format(const PendingReset& start) {
  const Formation& becomes = start.becomes;
  std::string text =
      absl::StrCat(kFirstLine, "\ncluster ", becomes.cluster, "\nnode ", becomes.node.value(),
                   "\nfounds ", becomes.founds ? "yes" : "no", "\n");
  WritePeers("peer", becomes.peers, &text);
  if (!start.old_peers.empty()) absl::StrAppend(&text, "leaver ", start.old_node.value(), "\n");
  WritePeers("colleague", start.old_peers, &text);
  absl::StrAppendFormat(&text, "crc %08x\n", base::Crc32c(text));
  return text;
}

// Accepts any text. The caller compares it with the output of Format() to detect errors.
PendingReset Parse(const std::string& text) {
  PendingReset start;
  std::istringstream lines(text);
  std::string line;
  while (std::getline(lines, line)) {
    std::istringstream words(line);
    std::string word;
    std::string value;
    uint64_t number = 0;
    PeerAddress peer;
    words >> word;
    if (word == "cluster") words >> start.becomes.cluster;
    if (word == "node" && words >> number) start.becomes.node = NodeId(number);
    if (word == "leaver" && words >> number) start.old_node = NodeId(number);
    if (word == "founds" && words >> value) start.becomes.founds = value == "yes";
    if (word != "peer" && word != "colleague") continue;
    words >> number >> peer.name >> peer.address;
    peer.node = NodeId(number);
    (word == "peer" ? start.becomes.peers : start.old_peers).push_back(std::move(peer));
  }
  return start;
}

// Keeps the folder itself, which may be a mount point or a link.
absl::Status Empty(log::FileSystem* files, const std::string& folder) {
  const auto names = files->List(folder);
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    std::error_code error;
    std::filesystem::remove_all(std::filesystem::path(folder) / name, error);
    if (error) {
      return absl::UnavailableError(
          absl::StrCat(folder, "/", name, " cannot be deleted: ", error.message()));
    }
  }
  return files->SyncDirectory(folder);
}

// Returns whether the directory already contains data of the new node.
bool HasBegun(const std::string& directory, NodeId node) {
  log::PosixFileSystem files;
  const auto found = replication::ReadIdentity(&files, directory);
  return found.ok() && found->has_value() && (*found)->node == node;
}

}  // namespace

absl::Status SavePendingReset(const std::string& directory, const PendingReset& start) {
  log::PosixFileSystem files;
  return log::ReplaceFile(&files, directory, kName, Format(start));
}

absl::Status RemovePendingReset(const std::string& directory) {
  log::PosixFileSystem files;
  const absl::Status removed = files.Remove(absl::StrCat(directory, "/", kName));
  if (absl::IsNotFound(removed)) return absl::OkStatus();
  return removed.ok() ? files.SyncDirectory(directory) : removed;
}

absl::StatusOr<std::optional<PendingReset>> LoadPendingReset(const std::string& directory) {
  log::PosixFileSystem files;
  const std::string path = absl::StrCat(directory, "/", kName);
  const absl::StatusOr<std::string> text = log::ReadSmallFile(&files, path, kFileBytesMax);
  if (absl::IsNotFound(text.status())) return std::optional<PendingReset>();
  if (!text.ok()) return text.status();
  PendingReset start = Parse(*text);
  if (Format(start) == *text) return std::optional(std::move(start));
  return absl::DataLossError(absl::StrCat(
      path,
      " cannot be read. It was written because the node was being reset. Empty the data directory "
      "to complete the reset, or delete this file to keep the old node"));
}

absl::Status WipeNode(const std::string& directory) {
  log::PosixFileSystem files;
  for (const char* const name : kFolders) {
    WARREN_RETURN_IF_ERROR(Empty(&files, absl::StrCat(directory, "/", name)));
  }
  for (const char* const name : kFiles) {
    const absl::Status removed = files.Remove(absl::StrCat(directory, "/", name));
    if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  }
  return files.SyncDirectory(directory);
}

absl::Status LeaveCluster(const Config& config, const base::Clock& clock, const PendingReset& start,
                          absl::Duration timeout) {
  admin::v1::RemoveLeavingNodeRequest request;
  request.set_id(start.old_node.value());
  const Question question{.method = "/warren.admin.v1.MembershipAdmin/RemoveLeavingNode",
                          .request = request.SerializeAsString(),
                          .timeout = kAnswerTimeout};
  const base::MonotonicTime until = clock.Now() + timeout;
  while (true) {
    std::string why;
    for (const PeerAddress& peer : start.old_peers) {
      cluster::MemberRecord member;
      member.node = peer.node;
      member.name = peer.name;
      member.address = peer.address;
      const Answer answer = AskNode(config.cluster, member, question);
      if (answer.status.ok()) return absl::OkStatus();
      const std::string& text = answer.status.error_message();
      absl::StrAppend(&why, why.empty() ? "" : "; ", member.name, ": ", text);
    }
    if (clock.Now() >= until) return absl::UnavailableError(why);
    std::this_thread::sleep_for(absl::ToChronoMilliseconds(kRetryInterval));
  }
}

absl::StatusOr<std::optional<Formation>> CompleteReset(const Config& config,
                                                       const FormationPlatform& platform) {
  const std::string& directory = config.node.data_dir;
  WARREN_ASSIGN_OR_RETURN(std::optional<PendingReset> start, LoadPendingReset(directory));
  if (!start) return std::optional<Formation>();
  if (!start->old_peers.empty()) {
    const absl::Status left = LeaveCluster(config, *platform.clock, *start, platform.leave_timeout);
    if (!left.ok()) {
      platform.log.Warning("node.leave_failed", {{"why", left}});
      return std::optional<Formation>();
    }
    start->old_peers.clear();
    WARREN_RETURN_IF_ERROR(SavePendingReset(directory, *start));
  }
  if (!HasBegun(directory, start->becomes.node)) {
    WARREN_RETURN_IF_ERROR(WipeNode(directory));
    platform.log.Info("node.reset_done", {{"id", start->becomes.node.value()}});
  }
  return std::optional(std::move(start->becomes));
}

}  // namespace warren::server
