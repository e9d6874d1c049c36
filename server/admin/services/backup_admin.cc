// Sends the flow to a backup, and executes the steps of a restore.
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/messages/message_position.h"
#include "broker/settings/cluster_name.h"
#include "cluster/catalog/records/federation_name.h"
#include "operations/backup/backup_status.h"
#include "operations/backup/restore.h"
#include "proto/backup_admin.grpc.pb.h"
#include "replication/protocol/versions.h"
#include "server/admin/services.h"
#include "server/standby/stream_link.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

// The ids of groups can be used again in another cluster, and after the loss of a majority.
std::string HistoryOfGroups(const broker::Topology& topology) {
  std::string history;
  if (broker::IsSplitOff(topology))  // See backup::Recorder::ChooseSeries().
    history = topology.FindGlobalParameter(cluster::kLinkIdParameter)->value_json + "/";
  for (const char* const name : {broker::kClusterIdParameter, broker::kHistoryParameter}) {
    const cluster::GlobalParameter* const parameter = topology.FindGlobalParameter(name);
    absl::StrAppend(&history, parameter == nullptr ? "" : parameter->value_json, "/");
  }
  return history;
}

std::string SuffixOfStandby(uint64_t active_site) { return absl::StrCat(" of site ", active_site); }

class BackupAdmin final : public api::BackupAdmin::Service {
 public:
  explicit BackupAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status Backup(
      ServerContext* call,
      grpc::ServerReaderWriter<api::BackupFrame, api::BackupFrame>* stream) override {
    // Recorded at once, because the call may last for days.
    grpc::Status begun = admin_.Done(*call, {.event = "backup.started"}, absl::OkStatus());
    api::BackupFrame first;
    const std::shared_ptr<const broker::Topology> topology = admin_.broker().topology();
    const cluster::Site& site = topology->site();
    const bool is_standby = site.role == cluster::SiteRole::kStandby;
    first.set_cluster(HistoryOfGroups(*topology));
    if (is_standby)
      absl::StrAppend(first.mutable_cluster(), "standby ", site.origin,
                      SuffixOfStandby(site.peer_id));
    first.set_has_histories(topology->settings().protocol >=
                            replication::kProtocolUpgradingMachines);
    first.set_has_exact_cuts(is_standby);
    if (!stream->Write(first)) return begun;
    const auto read = [stream](std::string* data) {
      api::BackupFrame frame;
      if (!stream->Read(&frame)) return false;
      *data = std::move(*frame.mutable_data());
      return true;
    };
    const auto write = [stream](std::string data) {
      api::BackupFrame frame;
      frame.set_data(std::move(data));
      return stream->Write(frame);
    };
    ServeStream(
        &admin_.broker(), {.read = read, .write = write, .cancel = [call] { call->TryCancel(); }},
        is_standby ? broker::SiteHost::Peer::kBackupOfStandby : broker::SiteHost::Peer::kBackup);
    return begun;
  }

  grpc::Status Restore(
      ServerContext* call,
      grpc::ServerReaderWriter<api::RestoreReply, api::RestoreStep>* stream) override {
    const operations::Context context = admin_.For(*call);
    const std::shared_ptr<broker::Auditor> auditor = admin_.calls().AuditorOf(*call);
    absl::Status status;
    bool has_actions = false;
    for (api::RestoreStep step; status.ok() && stream->Read(&step);) {
      has_actions |= operations::ChangesSomething(step);
      auto reply = operations::ExecuteRestoreStep(context, step, auditor.get());
      status = reply.status();
      if (!reply.ok()) break;
      reply->set_cluster(HistoryOfGroups(*admin_.broker().topology()));
      if (const uint64_t id = admin_.broker().topology()->site().id; id != 0)
        reply->set_standby_suffix(SuffixOfStandby(id));
      reply->set_has_stages(true);
      reply->set_together_max(operations::kRestoreStepsTogetherMax);
      reply->set_clock_correction_us(absl::ToInt64Microseconds(admin_.broker().ClockCorrection()));
      if (!stream->Write(*reply)) break;
    }
    if (call->IsCancelled()) status.Update(absl::CancelledError("the client has gone"));
    return has_actions ? admin_.Done(*call, {.event = "backup.restored"}, status) : ToGrpc(status);
  }

  grpc::Status NoteBackup(ServerContext*, const api::StoredCut* cut,
                          api::BackupStatus* status) override {
    const absl::Status noted = operations::NoteBackup(admin_.context(), *cut);
    *status = operations::GetBackupStatus(admin_.context());
    return ToGrpc(noted);
  }

  grpc::Status GetBackupStatus(ServerContext*, const api::BackupStatusRequest*,
                               api::BackupStatus* status) override {
    *status = operations::GetBackupStatus(admin_.context());
    return grpc::Status::OK;
  }

 private:
  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeBackupAdmin(const AdminContext* admin) {
  return std::make_unique<BackupAdmin>(admin);
}

}  // namespace warren::server
