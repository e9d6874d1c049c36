#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/check.h"
#include "base/status_macros.h"
#include "raft/codec.h"
#include "replication/log/engine_impl.h"

namespace warren::log {
namespace {

// Returns the size of the payloads of the frame's entries.
uint64_t UserBytes(const FoundFrame& frame) {
  uint64_t bytes = 0;
  for (const FoundItem& found : frame.items) {
    if (!found.item.HasEntries()) continue;
    bytes += found.item.body_bytes - found.item.count * raft::kEntryHeaderBytes;
  }
  return bytes;
}

}  // namespace

LogEngine::Impl::Impl(const LogConfig& config, LogPlatform platform)
    : config_(config),
      platform_(std::move(platform)),
      file_directory_(platform_.files, config.directory, platform_.bug),
      recent_(config.memory_bytes),
      recent_with_files_(config.memory_bytes / 4) {}

absl::Status LogEngine::Impl::Open(Recovery* recovery) {
  if (const std::vector<std::string> faults = config_.Faults(); !faults.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("log: ", absl::StrJoin(faults, "; ")));
  }
  for (const char* folder : {"/log", "/store"}) {
    WARREN_RETURN_IF_ERROR(platform_.files->CreateDirectories(config_.directory + folder));
  }
  space_ = std::make_unique<DiskSpaceMonitor>(platform_.files, config_, platform_.logger);
  Store::Contents contents;
  WARREN_RETURN_IF_ERROR(OpenStore(&contents));
  LogScan scan;
  WARREN_RETURN_IF_ERROR(OpenSegments(contents, &scan));
  for (const Store::Contents::Unreadable& unreadable : contents.unreadable) {
    scan.whole = false;
    scan.why_not_whole = absl::StrCat("the store's record of group no ", unreadable.group.value(),
                                      " cannot be read: ", unreadable.why.message());
  }
  groups_.TakeRecords(std::move(contents));
  if (!groups_.Replay(scan) && scan.whole) {
    scan.whole = false;
    scan.why_not_whole = "the segments contain data of an unknown group";
  }
  if (!scan.whole) {
    for (const auto& [no, group] : groups_.groups()) {
      raft::HardState forgetful = group->hard_state();
      forgetful.amnesiac = true;
      // The frame with the latest term may be lost, although entries of that term remain.
      if (forgetful.term < group->Last().term) {
        forgetful.term = group->Last().term;
        forgetful.vote = {};
      }
      group->SetHardState(forgetful);
    }
  }
  store_->dead_map().Load();
  WARREN_RETURN_IF_ERROR(OpenEntryFiles());
  WARREN_RETURN_IF_ERROR(AddLiveSegments(scan));
  WARREN_RETURN_IF_ERROR(BeginNewSegment(scan));
  supply_.FinishOpening();
  opening_.reset();
  space_->Look();
  space_->TakeTurn(platform_.clock->Now(), /*urgent=*/true);
  ReportDiskSpace();
  DescribeRecovery(scan, recovery);
  return absl::OkStatus();
}

absl::Status LogEngine::Impl::OpenStore(Store::Contents* contents) {
  StoreConfig config;
  config.directory = config_.directory + "/store";
  config.env = platform_.env;
  config.compacts_by_itself = platform_.compacts_by_itself;
  config.block_cache_bytes = config_.store_cache_bytes;
  config.merge_bytes_max = config_.segment_bytes;
  // The stores of tests are small.
  if (!platform_.compacts_by_itself) config.garbage_bytes_min = 0;
  WARREN_ASSIGN_OR_RETURN(store_, Store::Open(config));
  if (const uint64_t torn = store_->GetStats().torn_manifest_bytes; torn > 0) {
    platform_.logger.Info("store.manifest_truncated",
                          {{"directory", config.directory}, {"bytes", torn}});
  }
  WARREN_ASSIGN_OR_RETURN(*contents, store_->Load());
  for (const Store::Contents::Unreadable& unreadable : contents->unreadable) {
    if (unreadable.group == GroupNo()) return base::Annotate(unreadable.why, config.directory);
  }
  log_id_ = contents->log.log_id;
  if (log_id_ != 0) return absl::OkStatus();

  // The store is created before the first segment. So if there are segments without a store, it was
  // lost.
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          platform_.files->List(config_.directory + "/log"));
  for (const std::string& name : names) {
    if (!name.starts_with("segment-")) continue;
    return absl::DataLossError(absl::StrCat(
        "log: ", config.directory, " is new or empty, but ", config_.directory, "/log/", name,
        " exists, so the store was lost. Restore it, or delete everything in ", config_.directory,
        " to start as a new node"));
  }
  while (log_id_ == 0) log_id_ = platform_.random();
  Move first;
  first.log.log_id = log_id_;
  WARREN_RETURN_IF_ERROR(store_->Apply(first, nullptr));
  contents->log = first.log;
  return absl::OkStatus();
}

absl::Status LogEngine::Impl::OpenWatermark(bool log_exists, LogScanInput* input) {
  WARREN_ASSIGN_OR_RETURN(watermark_.file,
                          WatermarkFile::Open(platform_.files, config_.directory + "/log",
                                              /*read_only=*/false));
  input->watermark = FrameNo();
  if (watermark_.file->found().has_value()) {
    if (watermark_.file->found()->log_id != log_id_) {
      return absl::FailedPreconditionError(
          absl::StrCat("log: the watermark in ", config_.directory, "/log belongs to another log"));
    }
    input->watermark = watermark_.file->found()->frame;
  } else if (watermark_.file->damaged() || (watermark_.file->created() && log_exists)) {
    input->watermark = std::nullopt;
  }
  return absl::OkStatus();
}

absl::Status LogEngine::Impl::OpenSegments(const Store::Contents& contents, LogScan* scan) {
  LogScanInput input;
  input.retired = opening_->retired = contents.log.retired;
  input.bug = platform_.bug;
  SegmentFilesConfig config;
  config.directory = config_.directory + "/log";
  config.log_id = log_id_;
  config.segment_bytes = config_.segment_bytes;
  config.random = platform_.random;
  config.bug = platform_.bug;
  // The watermark file is created before the first segment, so its absence means a loss.
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          platform_.files->List(config.directory));
  const bool log_exists = std::any_of(names.begin(), names.end(), [](const std::string& name) {
    return name.starts_with("segment-");
  });
  WARREN_RETURN_IF_ERROR(OpenWatermark(log_exists, &input));
  // A record is written only after the last frame that it includes is durable.
  for (const GroupRecord& record : contents.groups) {
    if (input.watermark.has_value()) input.watermark = std::max(*input.watermark, record.as_of);
  }
  WARREN_ASSIGN_OR_RETURN(auto files, SegmentFiles::Open(platform_.files, config));
  supply_.Open(std::move(files));
  input.unreadable = supply_.files().unreadable();
  WARREN_RETURN_IF_ERROR(ReadSegments(&input));
  *scan = Assemble(std::move(input));
  return absl::OkStatus();
}

// The latest segment is read first: its first frame tells where the previous segment ends, and the
// rest of that need not be read.
absl::Status LogEngine::Impl::ReadSegments(LogScanInput* input) {
  std::vector<SegmentHeader> found = supply_.files().Found();
  std::reverse(found.begin(), found.end());
  supply_.files().SetNext(
      std::max(input->retired, found.empty() ? SegmentNo() : found.front().number) + 1);
  AlignedBuffer memory;
  FrameHeader successor;
  for (const SegmentHeader& life : found) {
    if (life.number <= input->retired) {
      supply_.files().Release(life.number);
      continue;
    }
    const bool ends = successor.predecessor_segment == life.number;
    const uint32_t end = successor.predecessor_block + successor.predecessor_blocks;
    WARREN_ASSIGN_OR_RETURN(const std::string_view raw,
                            supply_.files().Load(life.number, &memory, ends ? end : UINT32_MAX));
    const SegmentScan& scan = input->segments.emplace_back(ScanSegment(life, raw, platform_.bug));
    if (!scan.frames.empty()) successor = scan.frames.front().found.header;
  }
  std::reverse(input->segments.begin(), input->segments.end());
  return absl::OkStatus();
}

// Segments with frames are kept; all others contain nothing that is needed.
absl::Status LogEngine::Impl::AddLiveSegments(const LogScan& scan) {
  std::set<SegmentNo> useless;
  for (const SegmentHeader& life : supply_.files().Found()) {
    if (life.number > opening_->retired) useless.insert(life.number);
  }
  const std::set<SegmentNo> readable = useless;
  for (const FoundFrame& frame : scan.frames) {
    // A frame may be known only from its successor's table, if its segment is gone.
    if (!readable.contains(frame.header.segment)) continue;
    const bool is_new = useless.erase(frame.header.segment) > 0;
    const absl::Status added = is_new ? AddLiveSegment(frame.header.segment) : absl::OkStatus();
    if (!added.ok()) return added;
    segments_.AddFrame(frame.header.number, frame.block, UserBytes(frame));
  }
  opening_->useless.assign(useless.begin(), useless.end());
  return absl::OkStatus();
}

absl::Status LogEngine::Impl::AddLiveSegment(SegmentNo number) {
  WARREN_ASSIGN_OR_RETURN(std::shared_ptr<const Segment> segment,
                          supply_.files().OpenForReading(number));
  // If the previous process was killed, its last frames may be only in the memory of the operating
  // system or the disk. They must be durable before the host learns of them.
  WARREN_RETURN_IF_ERROR(segment->file->Sync());
  segments_.Add(std::move(segment));
  return absl::OkStatus();
}

// Never writes behind the frames of an earlier process: an incomplete frame there could later be
// mistaken for damage. The first frame of the new segment records the result of this recovery, so
// that it is durable before it is reported, and repeats the directory of the last frame.
absl::Status LogEngine::Impl::BeginNewSegment(const LogScan& scan) {
  rounds_.ContinueAt(std::max(scan.next, FrameNo(1)));
  watermark_.value = rounds_.synced();  // Covers only existing frames.
  if (!scan.frames.empty()) {
    const FoundFrame& last = scan.frames.back();
    SegmentWriter::Predecessor predecessor;
    predecessor.number = last.header.number;
    predecessor.segment = last.header.segment;
    predecessor.block = last.block;
    predecessor.blocks = last.header.blocks;
    for (const FoundItem& found : last.items) AppendItem(found.item, &predecessor.directory);
    writer_.SetPredecessor(std::move(predecessor));
  }
  auto first = std::make_unique<Round>();
  const FrameNo number = first->number = rounds_.latest() + 1;
  const bool damaged = !scan.whole || !scan.damage.empty();
  // On a full disk, the new segment must be an existing file. After damage, all files are kept
  // until the first frame has recorded the losses.
  if (!damaged) ReleaseUseless();
  if (damaged) {
    for (const auto& [no, group] : groups_.groups()) {
      if (!group->hard_state().amnesiac) continue;
      Item item;
      item.kind = ItemKind::kHardState;
      item.group = no;
      item.hard_state = group->hard_state();
      first->frame.Add(item);
      Told(*group, *first);
    }
    Item item;
    item.kind = ItemKind::kRecovered;
    item.through = rounds_.latest();
    first->frame.Add(item);
  }
  if (damaged || !scan.frames.empty()) {
    rounds_.TakeNumber();
    if (!MakeRoom(first->frame) || !WriteFrame(std::move(first), LogStep::kSeal)) {
      const absl::Status failed = failure();
      return !failed.ok()
                 ? failed
                 : absl::ResourceExhaustedError(absl::StrCat(
                       "log: not enough disk space in ", config_.directory, " for a segment of ",
                       config_.segment_bytes, " bytes, or too many open files"));
    }
    WARREN_RETURN_IF_ERROR(watermark_.file->Write({.log_id = log_id_, .frame = number}));
    watermark_.value = number;
  }
  WARREN_RETURN_IF_ERROR(supply_.files().QuarantineUnreadable());
  ReleaseUseless();
  return absl::OkStatus();
}

void LogEngine::Impl::ReleaseUseless() {
  for (const SegmentNo useless : std::exchange(opening_->useless, {}))
    supply_.files().Release(useless);
}

void LogEngine::Impl::DescribeRecovery(const LogScan& scan, Recovery* recovery) {
  *recovery = Recovery();
  for (const auto& [no, group] : groups_.groups()) recovery->groups.push_back(group->Describe());
  std::sort(recovery->groups.begin(), recovery->groups.end(),
            [](const RecoveredGroup& a, const RecoveredGroup& b) { return a.group < b.group; });
  recovery->damage = scan.damage;
  recovery->whole = scan.whole;
  recovery->why_not_whole = scan.why_not_whole;
  recovery->frames = scan.frames.size();
  recovery->segments = segments_.size();
  for (const Damage& damage : scan.damage) {
    platform_.logger.Error(
        "log.damage",
        {{"segment", damage.segment.value()}, {"block", damage.block}, {"what", damage.what}});
  }
  if (!scan.whole) {
    platform_.logger.Error("log.incomplete",
                           {{"groups", groups_.size()}, {"why", scan.why_not_whole}});
  }
  platform_.logger.Info("log.opened",
                        {{"directory", config_.directory},
                         {"groups", groups_.size()},
                         {"frames", scan.frames.size()},
                         {"direct_io", supply_.caching() == Caching::kDirect ? "yes" : "no"}});
}

}  // namespace warren::log
