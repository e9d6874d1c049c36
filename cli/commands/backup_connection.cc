#include "cli/commands/backup_connection.h"

#include <atomic>
#include <csignal>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"

#include "base/clock.h"
#include "base/status_macros.h"
#include "base/threads/notification.h"
#include "cli/backup/verify.h"
#include "proto/backup_admin.grpc.pb.h"

namespace warren::cli {
namespace {

using admin::v1::BackupFrame;

constexpr absl::Duration kFlowSilenceMax = absl::Seconds(90);
constexpr absl::Duration kFlowPause = absl::Milliseconds(100);  // Also between looks at signals.
constexpr absl::Duration kReportTakes = absl::Seconds(15);
constexpr int kPausesBeforeReconnect = 5;

// A refusal has no code. SiteHost::OnStart() ends with these words if waiting does not help.
constexpr char kNotActive[] = "use the active site";

std::atomic<bool> backup_is_stopped = false;

// Cancels a call after a signal, or if a Read() takes too long.
class FlowWatchdog {
 public:
  explicit FlowWatchdog(grpc::ClientContext* call) : thread_([this, call] { Watch(call); }) {}
  ~FlowWatchdog() {
    ended_.Notify();
    thread_.join();
  }

  bool Read(grpc::ClientReaderWriter<BackupFrame, BackupFrame>& stream, BackupFrame* frame) {
    pauses_ = 0;
    const absl::Cleanup rest = [this] { pauses_ = INT64_MIN; };
    return stream.Read(frame);
  }

 private:
  void Watch(grpc::ClientContext* call) {
    while (!ended_.WaitFor(kFlowPause)) {
      if (backup_is_stopped || ++pauses_ > kFlowSilenceMax / kFlowPause) call->TryCancel();
    }
  }

  base::Notification ended_;
  std::atomic<int64_t> pauses_ = 0;
  std::thread thread_;
};

std::string ProgressOf(const backup::Recorder& recorder) {
  const backup::Manifest& manifest = recorder.manifest();
  return absl::StrFormat(
      "series %d: %.1f MB written, %s", manifest.series,
      static_cast<double>(backup::RowOf(manifest).bytes()) / 1e6,
      manifest.IsUsable()
          ? absl::StrCat("following; the target restores times from ",
                         backup::ToText(recorder.EarliestTime()), " to ",
                         backup::ToText(manifest.Shown(manifest.last)),
                         manifest.is_incomplete ? "; the last cut lacks queues" : "")
          : absl::StrFormat("at least %.1f MB to read",
                            static_cast<double>(recorder.bytes_behind()) / 1e6));
}

absl::Status NotConnected(const Node& node, const backup::Recorder& recorder,
                          const absl::Status& why) {
  const backup::Manifest& manifest = recorder.manifest();
  return {why.code(),
          absl::StrCat("the backup is not connected to node ", node.ToText(), ": ", why.message(),
                       manifest.IsUsable() ? "; nothing was stored since " +
                                                 backup::ToText(manifest.Shown(manifest.last))
                                           : "; it has stored nothing that can be restored")};
}

struct FlowEnd {
  bool is_done = false;
  bool had_frames = false;
  absl::Status why{};  // OK: the recorder wants a new connection.
};

// Returns an error only if the recorder has failed.
absl::StatusOr<FlowEnd> RecordConnection(Node& node, backup::Recorder& recorder,
                                         const backup::ProgressFn& progress) {
  using Kind = backup::Recorder::Next::Kind;
  admin::v1::BackupAdmin::Stub stub(node.channel());
  const auto context = node.NewContext();
  FlowWatchdog watchdog(context.get());
  const auto stream = stub.Backup(context.get());
  FlowEnd end;
  absl::StatusOr<backup::Recorder::Next> next = backup::Recorder::Next();
  bool has_begun = false;
  for (BackupFrame frame; watchdog.Read(*stream, &frame);) {
    if (std::exchange(has_begun, true)) {
      next = recorder.OnFrame(std::move(*frame.mutable_data()));
      end.had_frames = end.had_frames || (next.ok() && next->kind != Kind::kRefused);
    } else if (auto start = recorder.OnConnected(frame.cluster(), frame.has_histories(),
                                                 frame.has_exact_cuts());
               start.ok()) {
      next->text = *std::move(start);
    } else {
      next = start.status();
    }
    if (!next.ok() || next->kind != Kind::kSend) {
      context->TryCancel();
      break;
    }
    if (end.had_frames) progress(ProgressOf(recorder));
    frame.Clear();
    frame.set_data(std::move(next->text));
    stream->Write(frame);  // After a failure, the node's last frames can still be read.
  }
  const absl::Status finished = node.Explained(stream->Finish());
  WARREN_RETURN_IF_ERROR(next.status());
  end.is_done = next->kind == Kind::kDone;
  if (next->kind == Kind::kRefused) {
    end.why = absl::FailedPreconditionError(next->text);
  } else if (next->kind == Kind::kSend) {
    const bool has_no_reason = finished.ok() || absl::IsCancelled(finished);
    end.why = has_no_reason ? absl::UnavailableError("the connection has ended") : finished;
  }
  return end;
}

}  // namespace

absl::Status ReportStoredCut(Node* node, const admin::v1::StoredCut& cut) {
  if (node->channel() == nullptr) return absl::UnavailableError("the node is not connected");
  const auto context = node->NewContext();
  context->set_deadline(absl::ToChronoTime(base::SystemClock().WallNow() + kReportTakes));
  admin::v1::BackupStatus status;
  const grpc::Status noted =
      admin::v1::BackupAdmin::Stub(node->channel()).NoteBackup(context.get(), cut, &status);
  return noted.error_code() == grpc::StatusCode::UNIMPLEMENTED ? absl::OkStatus() : FromGrpc(noted);
}

absl::Status RecordFlow(Node* node, backup::Recorder* recorder, absl::Duration silence_max,
                        const backup::ProgressFn& progress) {
  WARREN_RETURN_IF_ERROR(node->Connect());
  backup_is_stopped = false;
  const auto stop = [](int) { backup_is_stopped = true; };
  const absl::Cleanup reset = [interrupt = std::signal(SIGINT, stop),
                               terminate = std::signal(SIGTERM, stop)] {
    std::signal(SIGINT, interrupt);
    std::signal(SIGTERM, terminate);
  };
  std::optional<base::MonotonicTime> worked_at;
  absl::Status lost;  // Why the flow has ended, until it begins again.
  while (!backup_is_stopped) {
    FlowEnd end{.why = node->Connect()};
    if (end.why.ok()) {
      WARREN_ASSIGN_OR_RETURN(end, RecordConnection(*node, *recorder, progress));
    }
    WARREN_RETURN_IF_ERROR(recorder->Flush());
    if (end.had_frames) {
      worked_at = base::SystemClock().Now();
      lost = absl::OkStatus();
    }
    if (end.is_done || backup_is_stopped) break;
    if (end.why.ok()) continue;
    if (!worked_at) return base::Annotate(end.why, "node " + node->ToText());
    lost = NotConnected(*node, *recorder, end.why);
    if (base::SystemClock().Now() - *worked_at > silence_max || absl::IsDeadlineExceeded(end.why) ||
        absl::EndsWith(end.why.message(), kNotActive))
      break;
    progress(absl::StrCat(lost.message(), "; trying again"));
    node->Disconnect();
    for (int i = 0; i < kPausesBeforeReconnect && !backup_is_stopped; ++i)
      absl::SleepFor(kFlowPause);
  }
  return lost;
}

}  // namespace warren::cli
