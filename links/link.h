// The definition of a link. A link moves messages from one broker to another.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"

#include "base/secret_list.h"

namespace warren::links {

class LinkLogic;
struct Translation;

// Identifies a link in its cluster.
struct LinkId {
  std::string component;  // "shovel" or "federation"
  std::string vhost;
  std::string name;  // Unique among the links of the component in the vhost.
  // A definition can have several links, which share its work: they have the numbers 0, 1, 2, ...
  uint32_t worker = 0;
  friend auto operator<=>(const LinkId&, const LinkId&) = default;
};

// The connections of a link. Messages go from the source to the destination.
enum class End {
  kSource,
  kDestination,
  kRefusedQueue,  // To the source broker, for publishing the messages that the destination refuses.
};

// A link stops reading from its source while it exceeds a limit. It can always hold one message.
struct MemoryLimits {
  size_t link_bytes_max = size_t{16} << 20;   // Without messages that the destination refuses.
  size_t node_bytes_max = size_t{128} << 20;  // Of all links together.
};

// Mistakes that the simulator must find; see base/planted_bug.h.
enum class LinkBug : uint8_t {
  kNone,
  kReturnsAreCounted,  // The source is not told that the consumer is a link.
  kRetryToAllQueues,   // A refused message is published again like a new one.
  kTemporaryQueue,     // A shovel from an exchange has a queue that ends with its connection.
};

// The broker at one end of a link. A URI without a host ("amqp://", "amqp:///vhost") means this
// cluster: the link connects to the broker of its own process. For all other URIs it uses TCP or
// TLS, even if they lead to this cluster.
struct Endpoint {
  // Equivalent addresses. The first attempt uses a random one, and each further attempt the next.
  base::SecretList uris = {base::Secret("amqp://")};
  std::string vhost = "/";  // For URIs without a vhost.
  // For URIs without host and user name: the user whose permissions apply. No password is needed.
  // Empty: the link has all permissions.
  std::string user{};
  bool is_http = false;    // The URIs lead to HTTP servers. Only for destinations.
  std::string moves_to{};  // A queue of this cluster; see broker::kMoveToProperty.
  std::shared_ptr<const Translation> amqp10{};  // Null if the broker speaks AMQP 0-9-1.
  // The link reads another object than `user` has named, so it cannot act for `user` outside
  // `vhost`.
  bool is_confined = false;
  std::string refusal{};  // If it is not empty, each attempt fails with this reason.
};

// Base class of the immutable settings that a component passes to its LinkLogic.
class LinkData {
 public:
  virtual ~LinkData() = default;
};

// The link that follows one that stops.
struct Successor {
  const LinkData* data = nullptr;  // Its definition. Null if no link can follow.
  bool has_node = false;           // This node may run it, or last knew of another one that may.
};

struct LinkSpec {
  LinkId id;
  Endpoint source;
  Endpoint destination;
  std::string title{};  // The name of the link's connections, for example "Shovel orders".
  // The longest delay between a failure and the next attempt. Delays begin shorter and double.
  // 0: the link stays down until its definition changes or an operator restarts it.
  absl::Duration reconnect_delay = absl::Seconds(5);
  // The link is defined in the configuration file of this node, and runs only on this node.
  bool is_node_local = false;
  // With `is_node_local`: equal for links of other nodes or clusters that do the same work. Empty
  // if there are none.
  std::string family{};
  uint64_t stream = 0;     // With `is_node_local`: StreamPosition::HashOf() its source.
  bool is_paused = false;  // An operator has paused it: it is listed, but does not connect.
  uint32_t workers = 1;    // The number of links with this definition; see LinkId::worker.
  // If this text changes, a running link is restarted.
  std::string revision{};
  uint64_t birth = 0;  // If it increases, the link was deleted and defined again.
  // If only `data` changes, the link continues to run and LinkLogic::OnData() is called. Pointers
  // are compared, not contents. May be null.
  std::shared_ptr<const LinkData> data{};
  // Called for each attempt, on the links' thread. Null: this version cannot read the definition of
  // the link. The link does not run, but it is not deleted either, so `removal` does not start.
  std::function<std::unique_ptr<LinkLogic>(std::shared_ptr<const LinkData> data)> make_logic{};
  // Identifies the link at its source. Set by the LinkSet that starts the link.
  std::string identity{};
  std::string period{};  // A part of `identity`. If it changes, the source sees a new link.

  // Identifies the objects that the link declares for itself at the source. Empty if it has none.
  std::string source_objects{};
  // If set, those objects are named after this id, and another cluster may still use them. A change
  // of the id then starts no `retirement`.
  std::string inherited_id{};
  // Links that delete these objects, and end with LinkRun::Finish(). If this node stops earlier,
  // the objects remain. Both may be null; see CleanupOf().
  std::shared_ptr<const LinkSpec> removal{};  // Starts when the definition is deleted.
  // Starts when `source_objects` changes. Moves the messages that wait there first. Its own
  // `retirement`, and so on, are those of former objects, which are due now.
  std::shared_ptr<const LinkSpec> retirement{};
  // If an attempt fails later than this after the start of the link, there is no further attempt.
  absl::Duration retries_for = absl::InfiniteDuration();
};

// Returns a LinkSpec::removal or LinkSpec::retirement for `link`. It retries for a day.
inline std::shared_ptr<const LinkSpec> CleanupOf(LinkSpec link,
                                                 decltype(LinkSpec::make_logic) make_logic) {
  link.reconnect_delay = absl::Minutes(5);
  link.retries_for = absl::Hours(24);
  link.is_paused = false;
  link.removal = link.retirement = nullptr;
  link.make_logic = std::move(make_logic);
  return std::make_shared<const LinkSpec>(std::move(link));
}

}  // namespace warren::links
