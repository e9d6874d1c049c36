// StoredPositions: keeps the positions of links in streams in the catalog of their own cluster.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/monotonic_time.h"
#include "base/rng.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/records/command.h"
#include "links/link.h"
#include "links/stream_position.h"
#include "replication/protocol/types.h"

namespace warren::links {

// Each position is a global parameter; see docs/formats/link_position.md. A position that lags only
// repeats messages, so progress is written every few seconds. Other changes are written at once. A
// write is repeated until the catalog shows it, or a later one of another node.
//
// A link may have begun at the end of its stream before a restore adds its earlier position. That
// has a name of its own, so the link cannot overwrite it. The link continues there, and deletes it.
//
// After a failover or a restore, a link without a record may have run in the lost time. So from
// then on, a deleted link leaves a note that it has not; if it is defined again, it trusts its
// source.
//
// Threads: the links' thread.
class StoredPositions {
 public:
  struct Catalog {
    static Catalog Of(const broker::Topology& topology);
    std::map<std::string, std::string> parameters{};  // JSON by name.
    uint64_t history = 0;  // Changes when the cluster may have lost its latest messages.
    uint64_t link_id = 0;  // A hash of the id under which streams of Warren store positions.
    uint64_t epoch = 0;    // Each promotion raises it.
  };

  StoredPositions(replication::NodeId self, uint64_t seed)
      : self_(self), rng_(seed, self.value()) {}

  // `specs` must be from the same version of the catalog.
  void OnCatalog(const Catalog& catalog, const std::vector<LinkSpec>& specs);
  // Returns the position for a link that starts on this node.
  StreamPosition Load(const LinkSpec& spec) const;
  enum class Moment : uint8_t { kStarted, kRunning, kStopped };
  void Note(const LinkSpec& spec, const StreamPosition::State& state, Moment moment);
  // Another node may run the links now, so the positions on this one may be obsolete.
  void OnLeaseLost();
  // Returns whether the link must start again, because a restore has added an earlier position.
  bool IsSuperseded(const LinkSpec& spec, const StreamPosition::State& state) const;
  // Returns whether the link could skip messages if this node failed now, or if it were
  // later restored to this moment.
  bool LacksStart(const LinkSpec& spec, const StreamPosition::State& state) const;

  bool IsIdle() const { return unwritten_.empty() && deleted_.empty(); }
  // Returns the commands for the catalog that are due.
  std::vector<cluster::Command> TakeWrites(base::MonotonicTime now);

 private:
  struct Record {
    uint64_t life = 0;      // Random. Differs if the link was deleted and defined again.
    uint64_t revision = 0;  // Above those of all records that the link had on any node.
    uint64_t history = 0;
    uint64_t epoch = 0;
    uint64_t link_id = 0;
    uint64_t family = 0;           // A hash of LinkSpec::family.
    uint64_t vhost = 0;            // A hash, by which a restore selects records.
    uint64_t login = 0;            // A hash of the user and of the URIs of the source.
    std::set<uint64_t> servers{};  // Hashes of host, port and virtual host.
    StreamPosition::State state{};
    bool precedes_process = false;  // Not stored.
  };
  static Record RecordFor(const Endpoint& source);
  static std::string Encode(const Record& record);
  static std::optional<Record> Decode(const std::string& json);

  std::string NameOf(const LinkSpec& spec) const;
  bool IsDeleted(const std::string& name, const std::map<std::string, uint64_t>& births) const;
  void NoteDeletions(const std::map<std::string, Record>& records,
                     const std::map<std::string, uint64_t>& births);
  StreamPosition::Losses AddLosses(uint64_t vhost, StreamPosition::Losses losses) const;
  StreamPosition StartAfter(const LinkSpec& spec, const Record* earlier) const;
  bool HasEnded(const std::string& name, const Record& record) const;
  const Record* FindLatest(const std::string& name) const;
  uint64_t NextRevision(const std::string& name) const;
  const Record* FindInherited(const LinkSpec& spec, const Record* own) const;
  const Record* FindSuperseding(const std::string& name, const StreamPosition::State& own) const;
  void DeleteRestored(const std::string& name, const StreamPosition::State& state);

  const replication::NodeId self_;
  // LinkSpec::birth, by the names of positions without their nodes. Unset at first.
  std::optional<std::map<std::string, uint64_t>> births_;
  uint64_t history_ = 0;
  uint64_t link_id_ = 0;
  uint64_t epoch_ = 0;
  std::map<std::string, std::string> losses_;  // JSON by name.
  std::map<std::string, Record> written_;
  std::map<std::string, Record> unwritten_;
  // Record::life by name. A node that learns of a deletion late must not end the next life.
  std::map<std::string, uint64_t> deleted_;
  // Noted since the latest loss of the lease, and not stopped; with the link id of their start.
  std::map<std::string, uint64_t> running_;
  base::Rng rng_;
  bool is_urgent_ = false;
  base::MonotonicTime next_write_;
};

}  // namespace warren::links
