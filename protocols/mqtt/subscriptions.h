// Subscriptions: the filters of a session.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/records/records.h"
#include "protocols/mqtt/conversion.h"
#include "protocols/mqtt/packet.h"

namespace warren::broker::mqtt {

// The catalog stores a subscription as a binding, with RabbitMQ's arguments and the exact filter.
// A shared subscription is a part of its session instead, because all members have one binding.
struct Subscription {
  // Returns nullopt if the filter is invalid, or too long.
  static std::optional<Subscription> Of(std::string_view name, SubscriptionOptions options,
                                        std::string_view client_id);
  static std::optional<Subscription> FromBinding(const cluster::Binding& binding,
                                                 std::string_view client_id);
  static std::optional<Subscription> FromPart(std::string_view value);
  cluster::Binding ToBinding(const std::string& exchange) const;
  std::string ToPart() const;

  bool is_shared() const { return filter_at > 0; }
  bool is_relayed() const { return queue.empty(); }  // See Relay.
  std::string_view filter() const { return std::string_view(name).substr(filter_at); }

  std::string name = {};  // As in SUBSCRIBE.
  size_t filter_at = 0;   // After "$share/GROUP/".
  SubscriptionOptions options = {};
  std::string queue = {};
  std::string binding_key = {};
  bool is_imported =
      false;  // Its binding comes from RabbitMQ, and does not tell dots from slashes.
  // Several only while one replaces another, or after a crash at that time.
  std::vector<cluster::Binding> bindings = {};
};

// How a message is sent to the client.
struct Selection {
  uint8_t qos = 0;
  bool retains = false;
  std::vector<uint32_t> ids = {};
  bool is_explained = true;  // By a subscription, whose permission was checked.
};

// Thread safety: a plain value.
class Subscriptions {
 public:
  static constexpr size_t kWithWildcardsMax = 1000;  // Each message is compared with them.
  static constexpr size_t kBytesMax = 4 << 20;       // They are loaded and checked in one turn.

  const Subscription* Find(std::string_view name) const;  // Returns null if there is none.
  bool HasRoomFor(const Subscription& added) const;
  void Put(Subscription subscription);  // Replaces the one with the same name.
  // Ignores a binding that is no subscription, or for which there is no room.
  void Load(const cluster::Binding& binding, std::string_view client_id);
  void Erase(std::string_view name);
  size_t name_bytes() const { return name_bytes_; }
  size_t bytes() const { return name_bytes_ + kBytesOfEach * all_.size(); }
  const std::map<std::string, Subscription, std::less<>>& all() const { return all_; }

  // Returns nullopt if the bindings that have led the message into `queue` were too wide, or have
  // the option No Local. If none of them explains a message, its subscription has changed
  // since, or an operator has routed it there. `queue` is empty for a relay. `self` is the client's
  // Envelope::publisher. Adds an upper bound of the work to `steps`; see kRouteStepsMax.
  std::optional<Selection> Select(std::string_view queue, const Received& message, uint64_t self,
                                  uint64_t* steps) const;

 private:
  static constexpr size_t kBytesOfEach = 64;  // Beside its name.
  static std::string_view IndexKeyOf(const Subscription& subscription);

  std::map<std::string, Subscription, std::less<>> all_;
  // By their binding keys; those with wildcards by the empty key.
  std::multimap<std::string_view, const Subscription*> by_key_;
  size_t name_bytes_ = 0;
};

}  // namespace warren::broker::mqtt
