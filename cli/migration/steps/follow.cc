// migrate follow: copies new messages and stored offsets of streams until the migration ends.
#include <boost/json/parse.hpp>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/migration.h"
#include "cli/migration/stream_move.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;

constexpr std::chrono::seconds kFollowPause(1);
// While both clusters have publishers, each copy adds a range to a record of limited size.
constexpr size_t kFollowedRangesMax = 4096;

// Each round reads the state again, so other steps can run meanwhile.
class StreamFollower {
 public:
  explicit StreamFollower(const Migration* migration)
      : migration_(*migration),
        call_(migration->call()),
        way_(migration->direction() == Migration::Direction::kIn ? StreamWay::kIn
                                                                 : StreamWay::kBack) {}

  absl::Status Run() {
    while (true) {
      if (!call_.Has("timeout")) call_.node().RestartTimeout();
      const absl::StatusOr<bool> continues = CopyAll();
      if (continues.ok() && !*continues) return absl::OkStatus();
      if (!continues.ok() && !MayPass(continues.status())) return continues.status();
      if (!continues.ok()) {
        streams_.clear();
        call_.node().Disconnect();
      }
      Tell(continues.ok() ? "" : absl::StrCat("waiting: ", continues.status().message()), &told_);
      std::this_thread::sleep_for(kFollowPause);
    }
  }

 private:
  struct Followed {
    Followed(const Migration* migration, const api::Queue& stream, StreamWay way)
        : move(migration, stream, way) {}
    StreamMove move;
    StreamExtent extent = StreamExtent::kToNow;
    std::string told;
  };

  bool MayPass(const absl::Status& failure) const {
    return absl::IsUnavailable(failure) || absl::IsCancelled(failure) ||
           (absl::IsDeadlineExceeded(failure) && !call_.Has("timeout"));
  }

  void Tell(std::string text, std::string* told) {
    Output& output = call_.output();
    for (; warnings_ < output.warnings().size(); ++warnings_)
      output.Remark(absl::StrCat("warning: ", output.warnings()[warnings_]));
    if (!text.empty() && text != *told) output.Remark(text);
    *told = std::move(text);
    output.Flush();
  }

  // Returns the virtual hosts that still move in this direction, and whether their links run.
  absl::StatusOr<std::map<std::string, bool>> ReadMovingVhosts() const {
    std::map<std::string, bool> vhosts;
    for (const std::string& vhost : migration_.scope().vhosts) {
      const auto look = [&](const api::Parameter& row) {
        if (row.name() != kMigrationName) return;
        boost::system::error_code ignored;
        const boost::json::value upstream = boost::json::parse(row.value().text(), ignored);
        if (TextOf(upstream, "all-queues").starts_with("move-out") == (way_ == StreamWay::kBack))
          vhosts[vhost] = !IsTrue(upstream, "paused");
      };
      api::ListParametersRequest request;
      request.set_vhost(vhost);
      const absl::Status listed =
          call_.node().Read(&api::ParameterAdmin::Stub::ListParameters, request, look);
      if (!listed.ok() && !absl::IsNotFound(listed)) return listed;
    }
    return vhosts;
  }

  // Returns whether the migration continues.
  absl::StatusOr<bool> CopyAll() {
    WARREN_ASSIGN_OR_RETURN(const auto vhosts, ReadMovingVhosts());
    if (vhosts.empty()) return false;
    WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration_.ReadQueues());
    WARREN_ASSIGN_OR_RETURN(const StreamParameters stored, ReadStreamParameters(call_.node()));
    std::set<std::pair<std::string, std::string>> seen;
    for (const api::Queue& queue : queues) {
      if (queue.type() != "stream" || !vhosts.contains(queue.vhost())) continue;
      const auto& key = *seen.emplace(queue.vhost(), queue.name()).first;
      Followed& stream = streams_.try_emplace(key, &migration_, queue, way_).first->second;
      stream.move.Load(stored);
      if (vhosts.at(queue.vhost())) {
        Tell(CopyOne(&stream), &stream.told);
      } else {  // `finish` waits until the old cluster has no connections.
        stream.move.Disconnect();
        Tell(stream.move.name() + ": not followed while the links are paused", &stream.told);
      }
    }
    std::erase_if(streams_, [&seen](const auto& each) { return !seen.contains(each.first); });
    return true;
  }

  // Returns the state of the stream. One that fails does not stop the others.
  static std::string CopyOne(Followed* stream) {
    StreamMove& move = stream->move;
    if (move.record().copies.size() > kFollowedRangesMax) {
      return absl::StrCat(move.name(), ": not followed, because it has publishers in both ",
                          "clusters: move them, and run migrate finish");
    }
    const absl::Status copied = move.Copy(stream->extent);
    if (!copied.ok()) return absl::StrCat("cannot copy ", copied.message());
    stream->extent = StreamExtent::kRecent;
    const std::string gaps = move.RecordedProgress().DescribeGaps();
    return absl::StrCat(move.name(), ": following", gaps.empty() ? "" : ", but ", gaps);
  }

  const Migration& migration_;
  Call& call_;
  const StreamWay way_;
  std::map<std::pair<std::string, std::string>, Followed> streams_;  // By vhost and name.
  std::string told_;
  size_t warnings_ = 0;  // That were printed.
};

}  // namespace

absl::Status FollowMigration(Migration& migration) {
  if (migration.old().stream_uris().empty())
    return absl::FailedPreconditionError(
        absl::StrCat("cannot follow a stream: ", kNoStreamProtocol));
  Output& output = migration.call().output();
  output.Remark("streams are copied until the migration ends; you can interrupt and repeat this");
  WARREN_RETURN_IF_ERROR(StreamFollower(&migration).Run());
  output.Remark("the migration has ended, or has changed its direction");
  return absl::OkStatus();
}

}  // namespace warren::cli
