// CopyReplica: reads the messages of a copy that was set aside. That changes nothing.
#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status_macros.h"
#include "broker/standby/copies/copy_replica.h"
#include "broker/standby/copies/salvage.h"

namespace warren::broker {
namespace {

constexpr uint64_t kSalvagedOverheadBytes = 256;  // So that small messages make no huge page.
constexpr size_t kScannedBytes = 1 << 20;
constexpr char kEntryIsMissing[] = "an entry of the copy is missing";

}  // namespace

struct CopyReplica::SalvageRead {
  Asker asker;
  standby::SalvageRequest request;  // Its `after` advances.
  std::shared_ptr<Salvage> salvage;
  standby::SalvagePage page{};
  uint64_t bytes = 0;

  absl::Status Add(const std::vector<raft::Entry>& entries) {
    const standby::IndexMap& map = salvage->map();
    const raft::Index before = request.after;
    for (const raft::Entry& entry : entries) {
      if (!map.own.Contains(entry.id.index.value())) continue;
      request.after = raft::Index(*map.source.Select(map.own.Rank(entry.id.index.value())));
      const size_t earlier = page.first.size();
      WARREN_RETURN_IF_ERROR(salvage->Read(request.after, entry.payload, request.now, &page.first));
      bytes += entry.payload.size() + (page.first.size() - earlier) * kSalvagedOverheadBytes;
    }
    return request.after > before ? absl::OkStatus() : absl::DataLossError(kEntryIsMissing);
  }
};

void CopyReplica::StartSalvage(const Asker& asker, const standby::SalvageRequest& request) {
  std::shared_ptr<Salvage> salvage = std::exchange(salvage_, nullptr);
  if (salvage == nullptr) {
    const std::unique_ptr<standby::CopiedMachine> clone = NewMachine();
    if (const absl::Status status = clone->Restore(machine().State()); !status.ok())
      return asker.Refuse(group_, status.code(), std::string(status.message()));
    salvage = std::make_shared<Salvage>(
        copy(), clone.get(), copy().SalvagesOwnState() ? log_.MapOfOwnState() : log_.map(),
        stores_chunks_);
  }
  // More pages will follow, or the caller may repeat a request whose scan takes long.
  if (request.bytes_max > 0 || salvage->NextToScan()) salvage_ = salvage;
  ScanSalvage(std::make_unique<SalvageRead>(SalvageRead{asker, request, std::move(salvage)}));
}

void CopyReplica::ScanSalvage(std::unique_ptr<SalvageRead> work) {
  const std::optional<raft::Index> next = work->salvage->NextToScan();
  if (!next) return ReadSalvage(std::move(work));
  const raft::Index last(*work->salvage->map().own.Last());
  auto on_read = [this, next, work = std::move(work)](
                     const absl::StatusOr<std::vector<raft::Entry>>& entries) mutable {
    const absl::Status scanned = entries.ok() ? work->salvage->Scan(*entries) : entries.status();
    if (scanned.ok() && work->salvage->NextToScan() != next) return ScanSalvage(std::move(work));
    work->asker.Refuse(group_, absl::StatusCode::kDataLoss,
                       scanned.ok() ? kEntryIsMissing : std::string(scanned.message()));
  };
  group_->ReadRange(*next, last, kScannedBytes, lifetime_.Guard(std::move(on_read)));
}

// The first message tells how many there are, so even a count needs one.
void CopyReplica::ReadSalvage(std::unique_ptr<SalvageRead> work) {
  const standby::IndexMap& map = work->salvage->map();
  standby::SalvagePage& page = work->page;
  const std::optional<raft::Index> next = map.AtOrAfter(work->request.after + 1);
  if (next && (page.first.empty() || work->bytes < work->request.bytes_max)) {
    const raft::Index last(*map.own.Last());
    const uint64_t room = work->request.bytes_max - std::min(work->bytes, work->request.bytes_max);
    auto on_read = [this, work = std::move(work)](
                       const absl::StatusOr<std::vector<raft::Entry>>& entries) mutable {
      const absl::Status added = entries.ok() ? work->Add(*entries) : entries.status();
      if (added.ok()) return ReadSalvage(std::move(work));
      work->asker.Refuse(group_, absl::StatusCode::kDataLoss, std::string(added.message()));
    };
    return group_->ReadRange(*next, last, room + 1, lifetime_.Guard(std::move(on_read)));
  }
  if (!page.first.empty())
    page.messages = work->salvage->last_sequence() + 1 - page.first.front().sequence;
  if (work->request.bytes_max == 0) page.first.clear();
  if (next) page.next = work->request.after;
  Send(work->asker, {.page = std::move(page)});
}

}  // namespace warren::broker
