#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/exchange_arguments.h"
#include "cluster/definitions/sections.h"
#include "cluster/definitions/table_json.h"

namespace warren::cluster {
namespace {

constexpr std::string_view kFederationPrefix = "federation: ";

amqp::Table ReadArguments(ObjectReader& from) {
  const std::optional<std::string> exact = from.Text(kExactArgumentsField);
  const boost::json::object* const readable = exact ? from.Object("arguments") : nullptr;
  std::optional<amqp::Table> table;
  if (readable != nullptr) table = FromExactForm(*exact, *readable);
  return table ? *std::move(table) : from.Table("arguments");
}

bool IsMissing(const Import& import, DestinationKind kind, const std::string& vhost,
               const std::string& name) {
  if (import.missing.contains({kind, vhost, name})) return true;
  return kind == DestinationKind::kExchange && name.starts_with(kFederationPrefix) &&
         !import.federation_exchanges.contains({vhost, name});
}

// NOLINTNEXTLINE(readability-function-size): what, where, why.
void SkipObject(const ObjectReader& from, DestinationKind kind, const std::string& vhost,
                const std::string& name, std::string what, Import* import) {
  import->missing.emplace(kind, vhost, name);
  import->left_out.push_back({from.path(), std::move(what)});
}

}  // namespace

void ReadExchange(ObjectReader& from, const ImportOptions& options, Import* import) {
  DeclareExchange declare;
  declare.vhost = VhostOf(from, options);
  declare.name = from.Required("name");
  declare.type = from.Required("type");
  declare.durable = from.Flag("durable", true);
  declare.auto_delete = from.Flag("auto_delete", false);
  declare.internal = from.Flag("internal", false);
  declare.arguments = ReadArguments(from);
  declare.user = options.user;
  declare.if_exists = IfExists::kKeep;
  if (declare.name.empty()) return;  // Every vhost has the default exchange.
  if (options.unsupported == Unsupported::kLeaveOut && !IsExchangeType(declare.type)) {
    return SkipObject(from, DestinationKind::kExchange, declare.vhost, declare.name,
                      absl::StrCat("exchange '", declare.name, "' in vhost '", declare.vhost,
                                   "' is of the type '", declare.type, "', which is not supported"),
                      import);
  }
  if (declare.name.starts_with(kFederationPrefix)) {
    import->federation_exchanges.emplace(declare.vhost, declare.name);
  }
  AddStep(from, std::move(declare), import);
}

void ReadQueue(ObjectReader& from, const ImportOptions& options, Import* import) {
  DeclareQueue declare;
  declare.vhost = VhostOf(from, options);
  declare.name = from.Required("name");
  if (declare.name.starts_with("amq.")) {
    return SkipObject(from, DestinationKind::kQueue, declare.vhost, declare.name,
                      absl::StrCat("queue '", declare.name, "' in vhost '", declare.vhost,
                                   "' has a name that a server generated for a client"),
                      import);
  }
  declare.durable = from.Flag("durable", true);
  declare.auto_delete = from.Flag("auto_delete", false);
  declare.arguments = ReadArguments(from);
  const std::string told = ShortTypeName(from.Text("type").value_or(""));
  if (!told.empty() && !declare.arguments.Find("x-queue-type")) {
    declare.arguments.Set("x-queue-type", told);
  }
  const amqp::Value* const value = declare.arguments.Find("x-queue-type");
  const std::string* const type = value == nullptr ? nullptr : value->AsString();
  if (options.unsupported == Unsupported::kLeaveOut && type != nullptr && *type != "undefined" &&
      !FindQueueType(*type)) {
    return SkipObject(from, DestinationKind::kQueue, declare.vhost, declare.name,
                      absl::StrCat("queue '", declare.name, "' in vhost '", declare.vhost,
                                   "' is of the type '", *type, "', which is not supported"),
                      import);
  }
  // RabbitMQ imports the rest of such a file, too.
  const std::optional<QueueType> known = type == nullptr ? std::nullopt : FindQueueType(*type);
  if (options.unsupported == Unsupported::kLeaveOut && known &&
      TraitsOf(*known).is_always_durable && (!declare.durable || declare.auto_delete)) {
    return SkipObject(
        from, DestinationKind::kQueue, declare.vhost, declare.name,
        absl::StrCat("queue '", declare.name, "' in vhost '", declare.vhost, "' is of the type '",
                     *type, "', so it must be durable and not auto-delete"),
        import);
  }
  declare.members = options.members;
  declare.home_incarnation = options.home_incarnation;
  declare.default_type = options.default_type;
  declare.user = options.user;
  declare.if_exists = IfExists::kKeep;
  AddStep(from, std::move(declare), import);
}

void ReadBinding(ObjectReader& from, const ImportOptions& options, Import* import) {
  Binding binding;
  binding.vhost = VhostOf(from, options);
  binding.source = from.Required("source");
  binding.destination = from.Required("destination");
  binding.key = from.Text("routing_key").value_or("");
  binding.arguments = ReadArguments(from);
  const std::string kind = from.Text("destination_type").value_or("queue");
  if (kind == "exchange") {
    binding.kind = DestinationKind::kExchange;
  } else if (kind != "queue") {
    from.Fault("destination_type", absl::StrCat("'", kind, "' is neither a queue nor an exchange"));
  }
  if (binding.source.empty()) return;  // Bindings of the default exchange are implied.
  if (IsMissing(*import, DestinationKind::kExchange, binding.vhost, binding.source) ||
      IsMissing(*import, binding.kind, binding.vhost, binding.destination)) {
    import->left_out.push_back(
        {from.path(), absl::StrCat("the binding of '", binding.source, "' to '",
                                   binding.destination, "' in vhost '", binding.vhost,
                                   "' is not imported, because its source or destination is not")});
    return;
  }
  AddStep(from, AddBinding{std::move(binding)}, import);
}

}  // namespace warren::cluster
