#include "protocols/amqp10/management.h"

#include <algorithm>
#include <initializer_list>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/text/percent_encoding.h"
#include "formats/amqp10/conversion/from_amqp091.h"
#include "formats/amqp10/sections.h"

namespace warren::broker::amqp10_protocol {
namespace {

bool IsPaired(const Attach& attach) {
  return attach.properties.Find("paired").value_or(Value()).AsBool().value_or(false);
}
constexpr char kNotPaired[] =
    "Attach refused: a link to /management needs the property paired = true";

// Reads the map in the body of a request. Remembers the first fault.
class Body {
 public:
  Body(const Value& map, std::initializer_list<std::string_view> known) : map_(map) {
    if (map.type() != Type::kMap) fault_ = "the body must be a map";
    for (Elements elements = map.elements(); !elements.AtEnd() && fault_.empty(); elements.Next()) {
      const std::string_view key = elements.Next().AsText().value_or("");
      if (std::ranges::count(known, key) == 0)
        fault_ = absl::StrCat("unknown key '", base::Text(key), "'");
    }
  }

  bool Flag(std::string_view key, bool otherwise) {
    return Read(key, &Value::AsBool).value_or(otherwise);
  }
  std::optional<std::string> Text(std::string_view key) {
    const std::optional<std::string_view> text = Read(key, &Value::AsText);
    return text ? std::optional(std::string(*text)) : std::nullopt;
  }
  amqp::Table Arguments() {
    const Value value = map_.Find("arguments").value_or(Value());
    amqp::Table table = TableOf(value);
    if (!value.is_null() &&
        (value.type() != Type::kMap || 2 * table.size() != value.elements().remaining()))
      fault_ =
          "'arguments' must be a map with text keys, and values that a table of AMQP 0-9-1 can "
          "hold";
    return table;
  }
  const std::string& fault() const { return fault_; }

 private:
  template <typename T>
  std::optional<T> Read(std::string_view key, std::optional<T> (Value::*read)() const) {
    const Value value = map_.Find(key).value_or(Value());
    const std::optional<T> result = (value.*read)();
    if (!result && !value.is_null())
      fault_ = absl::StrCat("'", base::Text(key), "' has a wrong type");
    return result;
  }

  const Value map_;
  std::string fault_;
};

// Parses "src=X;dstq=Q;key=K;args=A", or the same with '&' in a query. A is the encoded table.
std::optional<cluster::Binding> ParseBinding(std::string_view text, char separator) {
  cluster::Binding binding;
  std::string keys;
  for (const absl::string_view part : absl::StrSplit(base::Text(text), separator)) {
    std::pair<std::string, std::string> pair = absl::StrSplit(part, absl::MaxSplits('=', 1));
    if (separator == '&') std::ranges::replace(pair.second, '+', ' ');
    const std::optional<std::string> value = base::DecodePercent(pair.second);
    if (!value) return std::nullopt;
    const std::string& key = pair.first;
    if (key == "src") binding.source = *value;
    if (key == "dstq" || key == "dste") binding.destination = *value;
    if (key == "dste") binding.kind = cluster::DestinationKind::kExchange;
    if (key == "key") binding.key = *value;
    if (key != "args") {
      keys += key == "src" ? 's' : key == "key" ? 'k' : key == "dstq" || key == "dste" ? 'd' : '?';
      continue;
    }
    std::string table;
    if (!absl::WebSafeBase64Unescape(*value, &table) || !amqp::TableView(table).IsValid())
      return std::nullopt;
    binding.arguments = *amqp::TableView(table).Decode();
  }
  std::ranges::sort(keys);
  return keys == "dks" ? std::optional(binding) : std::nullopt;
}

void WriteBinding(Writer& writer, const cluster::Binding& binding) {
  const bool to_queue = binding.kind == cluster::DestinationKind::kQueue;
  const std::string location =
      absl::StrCat("/bindings/src=", base::EncodePercent(binding.source),
                   to_queue ? ";dstq=" : ";dste=", base::EncodePercent(binding.destination),
                   ";key=", base::EncodePercent(binding.key),
                   ";args=", absl::WebSafeBase64Escape(base::Text(binding.arguments.bytes())));
  const Writer::Open map = writer.BeginMap();
  for (const auto& [key, value] :
       {std::pair("source", &binding.source),
        {to_queue ? "destination_queue" : "destination_exchange", &binding.destination},
        {"binding_key", &binding.key},
        {"location", &location}}) {
    writer.String(key);
    writer.String(Printable(*value));
  }
  writer.String("arguments");
  amqp10::WriteTable(binding.arguments.view(), Type::kString, &writer);
  writer.End(map);
}

}  // namespace

void ManagementAnswers::Open(const Attach& attach) {
  if (!IsPaired(attach)) return Fail({Condition::kInvalidField, kNotPaired});
  Accept({.settle_mode = SettleMode::kSettled},
         [&attach](Writer& writer) { writer.Copy(attach.source.value); });
}

void ManagementRequests::Open(const Attach& attach) {
  IsPaired(attach) ? AcceptTarget() : Fail({Condition::kInvalidField, kNotPaired});
}

bool ManagementRequests::PairWithAnswers() {
  answers_.reset();
  for (const auto& [handle, link] : session().links()) {
    if (link->is_attached() && link->AnswersRequests() && link->name() == name()) answers_ = handle;
  }
  return answers_.has_value();
}

ManagementAnswers* ManagementRequests::FindAnswers() const {
  Link* const link = answers_ ? session().FindLink(*answers_) : nullptr;
  return link != nullptr && link->is_attached() && link->AnswersRequests()
             ? static_cast<ManagementAnswers*>(link)
             : nullptr;
}

// A client that does not take its answers can send no further requests.
uint32_t ManagementRequests::WantedCredit() const {
  constexpr uint32_t kRequestsMax = 8;
  const ManagementAnswers* const answers = FindAnswers();
  return answers == nullptr || answers->HasRoom() ? kRequestsMax : 0;
}

// ---- Requests

void ManagementRequests::OnMessage(Delivery delivery) {
  amqp10::Sections sections;
  if (delivery.message.size() > session().connection().config().frame_bytes_max ||
      amqp10::Sections::Parse(delivery.message.view(), &sections) != amqp10::SectionsFault::kNone)
    return Reject(delivery,
                  {Condition::kDecode, "the request is malformed, or larger than a frame"});
  if (!PairWithAnswers())
    return session().Fail(
        {Condition::kPreconditionFailed,
         absl::StrCat("no link '", name(), "' receives the answers from /management")});
  Settle(delivery, [](Writer& writer) { WriteComposite(writer, Code::kAccepted); });
  const auto properties = amqp10::Properties::Of(sections.properties);
  request_id_.clear();
  Writer(&request_id_).Copy(properties.message_id);
  session().SendSettlement();
  session().BeginRequest();
  Execute({properties.subject.AsText().value_or(""), properties.to.AsText().value_or(""),
           sections.first_body_section});
}

template <typename Result, typename Fn>
ResultFn<Result> ManagementRequests::OrError(Fn fn, int if_invalid, int if_missing) {
  return Guard(
      [this, fn = std::move(fn), if_invalid, if_missing](DirectoryResult<Result> result) mutable {
        const Refusal refusal = RefusalOf(result);
        if (!refusal) return fn(std::get<Result>(result));
        const Error error = Error::Of(*refusal);
        if (error.ends_session) return session().Fail(error);
        session().Report(error);
        const Condition condition = error.condition;
        Reply(condition == Condition::kPreconditionFailed ? if_invalid
              : condition == Condition::kNotFound         ? if_missing
              : condition == Condition::kUnauthorized     ? 403
              : condition == Condition::kInternal         ? 500
                                                          : 400,
              error.text);
      });
}

void ManagementRequests::Execute(const Request& request) {
  constexpr std::string_view kQuery = "/bindings?";
  constexpr std::string_view kLocation = "/bindings/";
  if (request.method == "GET" && request.path.starts_with(kQuery))
    return OnBinding(request, request.path.substr(kQuery.size()));
  if (request.method == "DELETE" && request.path.starts_with(kLocation))
    return OnBinding(request, request.path.substr(kLocation.size()));
  if (request.method == "POST" && request.path == "/bindings") return Bind(request.body);
  if (request.method == "PUT" && request.path == "/auth/tokens") {
    return session().connection().RenewToken(
        base::Secret(std::string(request.body.AsBytes().value_or(""))),
        Guard([this] { ReplyDone(); }));
  }
  const std::vector<std::string> parts =
      absl::StrSplit(base::Text(request.path), absl::MaxSplits('/', 3));
  const std::optional<std::string> name =
      parts.size() >= 3 && parts[0].empty() ? base::DecodePercent(parts[2]) : std::nullopt;
  if (name && name->empty()) return Reply(400, "the name is empty");
  if (name && parts.size() == 3 && parts[1] == "queues") return OnQueue(request, *name);
  if (name && parts.size() == 3 && parts[1] == "exchanges") return OnExchange(request, *name);
  if (name && parts.size() == 4 && parts[1] == "queues" && parts[3] == "messages" &&
      request.method == "DELETE")
    return session().declarer().PurgeQueue(
        *name, OrError<MessagesGone>([this](MessagesGone gone) { ReplyWithCount(gone.messages); }));
  Reply(404, absl::StrCat("there is no request ", base::Text(request.method), " ",
                          base::Text(request.path)));
}

void ManagementRequests::OnQueue(const Request& request, const std::string& name) {
  Declarer& declarer = session().declarer();
  if (request.method == "GET")
    return declarer.FindQueue(
        name, Declarer::Counts::kNeeded,
        OrError<QueueDeclared>([this](const QueueDeclared& found) { ReplyWithQueue(200, found); }));
  if (request.method == "DELETE")
    return declarer.DeleteQueue(name, {}, OrError<MessagesGone>([this](MessagesGone gone) {
                                  ReplyWithCount(gone.messages);
                                }));
  if (request.method != "PUT") return Reply(405, "a queue has the methods GET, PUT and DELETE");
  Body body(request.body, {"durable", "exclusive", "auto_delete", "arguments"});
  QueueDeclaration declaration{name, body.Flag("durable", true), body.Flag("exclusive", false),
                               body.Flag("auto_delete", false), body.Arguments()};
  if (!body.fault().empty()) return Reply(400, body.fault());
  // The declaration of a new queue does not name its leader.
  const auto on_declared = [this](const QueueDeclared& declared) {
    if (!declared.is_new || !declared.leader.IsNone())
      return ReplyWithQueue(declared.is_new ? 201 : 200, declared);
    session().platform().directory->CountMessages(
        declared.queue, Guard([this, declared](const DirectoryResult<QueueDeclared>& counted) {
          ReplyWithQueue(201, RefusalOf(counted) ? declared : std::get<QueueDeclared>(counted));
        }));
  };
  declarer.DeclareQueue(std::move(declaration), OrError<QueueDeclared>(on_declared, 409));
}

void ManagementRequests::OnExchange(const Request& request, const std::string& name) {
  const auto done = [this](Changed) { ReplyDone(); };
  if (request.method == "DELETE")
    return session().declarer().DeleteExchange(name, /*if_unused=*/false, OrError<Changed>(done));
  if (request.method != "PUT") return Reply(405, "an exchange has the methods PUT and DELETE");
  Body body(request.body, {"type", "durable", "auto_delete", "internal", "arguments"});
  cluster::DeclareExchange command;
  command.name = name;
  command.type = body.Text("type").value_or("direct");
  command.durable = body.Flag("durable", true);
  command.auto_delete = body.Flag("auto_delete", false);
  command.internal = body.Flag("internal", false);
  command.arguments = body.Arguments();
  if (!body.fault().empty()) return Reply(400, body.fault());
  const VhostView* const vhost =
      session().platform().topology()->FindVhost(session().connection().vhost());
  const bool exists = vhost != nullptr && vhost->FindExchange(name) != nullptr;
  session().declarer().DeclareExchange(std::move(command),
                                       OrError<Changed>(done, exists ? 409 : 400));
}

void ManagementRequests::Bind(const Value& map) {
  Body body(map,
            {"source", "destination_queue", "destination_exchange", "binding_key", "arguments"});
  const std::optional<std::string> source = body.Text("source");
  const std::optional<std::string> queue = body.Text("destination_queue");
  const std::optional<std::string> exchange = body.Text("destination_exchange");
  cluster::Binding binding;
  binding.source = source.value_or("");
  binding.kind = queue ? cluster::DestinationKind::kQueue : cluster::DestinationKind::kExchange;
  binding.destination = queue.value_or(exchange.value_or(""));
  binding.key = body.Text("binding_key").value_or("");
  binding.arguments = body.Arguments();
  if (!body.fault().empty()) return Reply(400, body.fault());
  if (!source || queue.has_value() == exchange.has_value())
    return Reply(400,
                 "a binding needs 'source', and 'destination_queue' or 'destination_exchange'");
  session().declarer().Bind(std::move(binding),
                            OrError<Changed>([this](Changed) { ReplyDone(); }, 400, 400));
}

void ManagementRequests::OnBinding(const Request& request, std::string_view selection) {
  const bool is_query = request.method == "GET";
  std::optional<cluster::Binding> binding = ParseBinding(selection, is_query ? '&' : ';');
  if (!binding) return Reply(400, absl::StrCat("malformed binding in ", base::Text(request.path)));
  if (!is_query)
    return session().declarer().Unbind(*std::move(binding),
                                       OrError<Changed>([this](Changed) { ReplyDone(); }));
  binding->arguments = amqp::PackedTable();
  session().declarer().FindBindings(
      *std::move(binding), OrError<Directory::Bindings>([this](const Directory::Bindings& found) {
        Reply(200, [&found](Writer& writer) {
          const Writer::Open list = writer.BeginList();
          for (const auto& each : found) WriteBinding(writer, *each);
          writer.End(list);
        });
      }));
}

// ---- Answers

void ManagementRequests::ReplyWithQueue(int status, const QueueDeclared& declared) {
  const cluster::Queue& queue = *declared.queue;
  const Connection& connection = session().connection();
  Reply(status, [&](Writer& writer) {
    const Writer::Open map = writer.BeginMap();
    for (const auto& [key, text] : {std::pair<const char*, std::string_view>("name", queue.name),
                                    {"vhost", queue.vhost},
                                    {"type", queue.traits().name}}) {
      writer.String(key);
      writer.String(Printable(text));
    }
    for (const auto& [key, flag] : {std::pair("durable", queue.durable),
                                    {"auto_delete", queue.auto_delete},
                                    {"exclusive", queue.owner.has_value()}}) {
      writer.String(key);
      writer.Bool(flag);
    }
    writer.String("arguments");
    amqp10::WriteTable(queue.arguments.view(), Type::kString, &writer);
    writer.String("message_count");
    writer.Ulong(declared.messages);
    writer.String("consumer_count");
    writer.Uint(declared.consumers);
    if (const std::string leader = connection.NameOf(declared.leader); !leader.empty()) {
      writer.String("leader");
      writer.String(leader);
    }
    writer.String("replicas");
    const Writer::Open replicas = writer.BeginArray(Type::kString);
    for (const cluster::NodeId node : queue.members) {
      if (const std::string member = connection.NameOf(node); !member.empty())
        writer.String(member);
    }
    writer.End(replicas);
    writer.End(map);
  });
}

void ManagementRequests::ReplyWithCount(uint64_t messages) {
  Reply(200, [messages](Writer& writer) {
    const Writer::Open map = writer.BeginMap();
    writer.String("message_count");
    writer.Ulong(messages);
    writer.End(map);
  });
}

void ManagementRequests::ReplyDone() {
  Reply(204, [](Writer& writer) { writer.Null(); });
}

void ManagementRequests::Reply(int status, const std::string& error) {
  Reply(status, [&error](Writer& writer) { writer.String(Printable(error)); });
}

void ManagementRequests::Reply(int status, Connection::FieldsFn body) {
  std::string sections;
  Writer writer(&sections);
  DescribeSection(amqp10::Section::kProperties, &writer);
  const Writer::Open properties = writer.BeginList();
  for (int i = 0; i < 3; ++i) writer.Null();  // message-id, user-id, to
  writer.String(absl::StrCat(status));
  writer.Null();  // reply-to
  writer.Copy(amqp10::Decoder(request_id_).Next().value_or(Value()));
  writer.EndFields(properties);
  DescribeSection(amqp10::Section::kApplicationProperties, &writer);
  const Writer::Open application = writer.BeginMap();
  writer.String("http:response");
  writer.String("1.1");
  writer.End(application);
  DescribeSection(amqp10::Section::kValue, &writer);
  body(writer);
  if (ManagementAnswers* const answers = FindAnswers()) answers->Send(std::move(sections));
  session().EndRequest();
}

}  // namespace warren::broker::amqp10_protocol
