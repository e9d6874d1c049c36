#include "server/cluster/peers_file.h"

#include <fstream>
#include <sstream>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/threads/thread_name.h"
#include "replication/log/disk/posix_file_system.h"
#include "replication/log/disk/replace_file.h"

namespace warren::server {
namespace {

constexpr char kPeersFile[] = "peers";

}  // namespace

using replication::NodeId;
using replication::PeerAddress;

std::vector<PeerAddress> LoadPeers(const std::string& data_directory) {
  std::vector<PeerAddress> peers;
  std::ifstream file(absl::StrCat(data_directory, "/", kPeersFile));
  std::string line;
  while (std::getline(file, line)) {
    std::istringstream words(line);
    uint64_t node = 0;
    PeerAddress peer;
    if (!(words >> node >> peer.name >> peer.address) || node == 0) return {};
    peer.node = NodeId(node);
    peers.push_back(std::move(peer));
  }
  return peers;
}

absl::Status SavePeers(const std::string& data_directory, const std::vector<PeerAddress>& peers) {
  if (LoadPeers(data_directory) == peers) return absl::OkStatus();
  std::string text;
  for (const PeerAddress& peer : peers) {
    absl::StrAppend(&text, peer.node.value(), " ", peer.name, " ", peer.address, "\n");
  }
  log::PosixFileSystem files;
  return log::ReplaceFile(&files, data_directory, kPeersFile, text);
}

PeersSaver::PeersSaver(std::string data_directory, base::Logger log)
    : data_directory_(std::move(data_directory)),
      log_(std::move(log)),
      thread_([this] { Work(); }) {}

PeersSaver::~PeersSaver() {
  {
    const absl::MutexLock lock(&mutex_);
    stops_ = true;
  }
  thread_.join();
}

void PeersSaver::Save(std::vector<PeerAddress> peers) {
  const absl::MutexLock lock(&mutex_);
  next_ = std::move(peers);
}

void PeersSaver::Work() {
  base::NameThisThread("peers file");
  while (true) {
    std::optional<std::vector<PeerAddress>> peers;
    {
      const absl::MutexLock lock(&mutex_);
      mutex_.Await(absl::Condition(this, &PeersSaver::HasWork));
      peers = std::exchange(next_, std::nullopt);
    }
    if (!peers) return;
    const absl::Status saved = SavePeers(data_directory_, *peers);
    if (!saved.ok()) log_.Warning("cluster.members_not_saved", {{"why", saved}});
  }
}

}  // namespace warren::server
