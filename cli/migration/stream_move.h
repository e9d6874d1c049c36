// StreamMove: copies one stream with its stored offsets, and keeps the records of both directions.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"

#include "cli/migration/migration.h"
#include "cli/migration/stream_copy.h"
#include "cli/migration/streams.h"

namespace warren::cli {

// By the names of the global parameters. Format: docs/formats/moved-counts.md.
using StreamParameters = std::map<std::string, boost::json::value>;
absl::StatusOr<StreamParameters> ReadStreamParameters(Node& node);

// Each function makes one attempt. After UNAVAILABLE, another one may succeed.
//
// Thread safety: one thread. Borrows the migration.
class StreamMove {
 public:
  StreamMove(const Migration* migration, admin::v1::Queue stream, StreamWay way);

  // Call first, and again if another command may have copied the stream since.
  void Load(const StreamParameters& stored);
  absl::Status Copy(StreamExtent extent);
  // Changes nothing in either cluster.
  absl::StatusOr<StreamProgress> Inspect();
  void Disconnect() { there_.reset(); }  // The next attempt connects again.

  std::string name() const { return Describe("stream", stream_.vhost(), stream_.name()); }
  const StreamRecord& record() const { return record_; }
  StreamProgress RecordedProgress() const;  // Without the messages that are left.

 private:
  std::string ParameterName(const std::string& prefix) const;
  void LoadGaps(const StreamParameters& stored);
  // Connects if necessary, and brings the records up to date.
  absl::StatusOr<StreamCopy> Open(MissingStream missing);
  StreamEnd* source() const { return way_ == StreamWay::kIn ? there_.get() : here_.get(); }
  StreamEnd* target() const { return way_ == StreamWay::kIn ? here_.get() : there_.get(); }
  absl::Status CopyMessages(StreamExtent extent);
  absl::StatusOr<StreamProgress> CountMessages();
  absl::StatusOr<StoredOffsets> ReadOffsets();
  absl::Status RestoreRuns(uint64_t offset);
  absl::Status MoveOffset(const std::string& name, uint64_t offset);
  absl::Status MoveOffsets(uint64_t end, StoredOffsets* offsets);
  void WarnOnce(const std::string& topic, const std::string& text);
  std::string Serialize() const;
  absl::Status Save();

  const Migration& migration_;
  const admin::v1::Queue stream_;
  const StreamWay way_;
  const std::unique_ptr<StreamEnd> here_;
  std::unique_ptr<StreamEnd> there_;  // Null before the first attempt, and after a failure.
  StreamRecord record_;
  StreamRecord opposite_;
  int64_t copied_at_ = 0;  // In seconds since 1970; 0 if the stream needs no copy.
  std::string saved_;
  uint64_t saved_skipped_ = 0;
  // By name: the generation, and the offset in the source that was translated last.
  std::map<std::string, std::pair<uint64_t, uint64_t>> translated_;
  std::set<std::string> warned_;
};

}  // namespace warren::cli
