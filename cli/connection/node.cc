#include "cli/connection/node.h"

#include <fcntl.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "cli/connection/exit_code.h"
#include "cli/connection/port_probe.h"
#include "proto/admin.grpc.pb.h"
#include "proto/admin_metadata.h"

namespace warren::cli {
namespace {

constexpr char kSocket[] = "admin.sock";
// The interval of checks while a command waits for a node.
constexpr std::chrono::milliseconds kLookInterval(50);

grpc::ChannelArguments AdminArguments() {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetMaxReceiveMessageSize(-1);  // A frame of a backup can contain the largest message.
  // The text of an error is metadata, of which gRPC accepts only 8 KiB by default.
  arguments.SetInt(GRPC_ARG_MAX_METADATA_SIZE, 16 * 1024 * 1024);
  return arguments;
}

std::set<std::string> TrailingValues(const grpc::ClientContext& finished, const char* key) {
  std::set<std::string> values;
  for (const auto& [name, value] : finished.GetServerTrailingMetadata()) {
    if (name == key) values.emplace(value.data(), value.size());
  }
  return values;
}

std::string ThisHost() {
  std::array<char, 256> name = {};
  gethostname(name.data(), name.size() - 1);
  return name.data();
}

bool IsThisMachine(const std::string& host) {
  const std::string here = ThisHost();
  return host == "localhost" || host == here || host == here.substr(0, here.find('.'));
}

absl::StatusOr<std::string> ReadPem(const std::string& path, const char* option) {
  if (path.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("nodes on other machines can only be administered over TLS, but ", option,
                     " is missing. To select a node on this machine, use -n DIRECTORY"));
  }
  std::ifstream file(path, std::ios::binary);
  if (!file) return absl::InvalidArgumentError(absl::StrCat(option, ": cannot read ", path));
  return std::string{std::istreambuf_iterator<char>(file), {}};
}

// Returns a descriptor of the process that listens on the socket; -1 if the kernel does not provide
// it.
int OpenProcessBehind(int socket) {
  ucred peer = {};
  socklen_t size = sizeof(peer);
  const bool is_known = getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0;
  return is_known && peer.pid > 0 ? static_cast<int>(syscall(SYS_pidfd_open, peer.pid, 0)) : -1;
}

absl::Status NotRunning(const std::string& data_directory) {
  return absl::UnavailableError(absl::StrCat(
      "no node is running with data directory ", data_directory,
      ", or the node is still starting. Use -n DIRECTORY or -n HOST to select another node"));
}

// Briefly connects to the socket, and returns its process. `data_directory` is for errors.
absl::StatusOr<int> ProbeSocket(const std::string& path, const std::string& data_directory) {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  std::strncpy(address.sun_path, path.c_str(), sizeof(address.sun_path) - 1);
  const int probe = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int refused =
      connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0 ? 0 : errno;
  const int process = refused == 0 ? OpenProcessBehind(probe) : -1;
  close(probe);
  switch (refused) {
    case 0:
      return process;
    case ENOENT:
    case ECONNREFUSED:
      return NotRunning(data_directory);
    case EACCES:
      return absl::PermissionDeniedError(absl::StrCat(
          "user ", geteuid(), " is not allowed to administer the node with data directory ",
          data_directory, ". Run this command as root or as the user that the node runs as"));
    default:
      return absl::UnavailableError(absl::StrCat("the node with data directory ", data_directory,
                                                 " cannot be reached: ", std::strerror(refused)));
  }
}

absl::Status SelectOne(const std::string& why, const std::vector<LocalNode>& nodes) {
  std::string text = absl::StrCat(why, ". Select one:");
  for (const LocalNode& node : nodes) {
    absl::StrAppend(
        &text, "\n  -n ",
        node.data_directory.empty() ? "DIRECTORY (of another user's node)" : node.data_directory);
  }
  return absl::InvalidArgumentError(text);
}

// If this command runs as root and the default node as another user, `nodes` lacks that node.
std::vector<LocalNode> WithDefaultNode(std::vector<LocalNode> nodes, const std::string& directory) {
  LocalNode node = ReadLocalNode(directory);
  const bool is_listed = std::any_of(nodes.begin(), nodes.end(), [&](const LocalNode& each) {
    std::error_code error;
    return std::filesystem::equivalent(each.data_directory, directory, error);
  });
  if (!node.name.empty() && !is_listed) nodes.push_back(std::move(node));
  return nodes;
}

std::vector<LocalNode> OnlyTrusted(std::vector<LocalNode> nodes) {
  std::erase_if(nodes, [](const LocalNode& node) { return !node.is_trusted; });
  return nodes;
}

// Returns false if this user is not allowed to find out.
bool IsKnownToRun(const std::string& directory) {
  return access(absl::StrCat(directory, "/lock").c_str(), R_OK) == 0 && HasProcess(directory);
}

// Selects the default node, which does not run. Refuses that if the caller could mean one of
// `others`: `stop --idempotent` would succeed although that node keeps running.
absl::StatusOr<NodeAddress> StoppedDefaultNode(const NodeChoice& choice,
                                               const std::vector<LocalNode>& others) {
  if (!choice.is_harmful || others.empty()) return NodeAddress{.folder = choice.data_directory};
  return SelectOne(absl::StrCat("no node is running with data directory ", choice.data_directory,
                                ", but other nodes are"),
                   others);
}

// Selects the node if --node is empty or names this machine.
absl::StatusOr<NodeAddress> FindNodeHere(const NodeChoice& choice, const LocalNodesFn& local) {
  const NodeAddress usual{.folder = choice.data_directory};
  if (!choice.may_be_another || IsKnownToRun(usual.folder)) return usual;
  const std::vector<LocalNode> running = local();
  const std::vector<LocalNode> nodes = OnlyTrusted(running);
  if (nodes.empty() || !ReadLocalNode(usual.folder).name.empty())
    return StoppedDefaultNode(choice, running);
  const bool is_clear = choice.is_harmful ? running.size() == 1 : AreOneCluster(nodes);
  if (is_clear) return NodeAddress{.folder = nodes.front().data_directory};
  return SelectOne("several nodes are running on this machine", running);
}

// Selects the node on this machine that --node names. Several nodes can have the same host and
// differ in the prefix, such as rabbit@localhost and hare@localhost. `remote`: the result if --node
// names another machine.
absl::StatusOr<NodeAddress> FindNamedNode(const NodeChoice& choice, const NodeAddress& remote,
                                          const LocalNodesFn& local, const NodeNameFn& name_of) {
  const size_t at = choice.node.find('@');
  const bool has_host = at != std::string::npos;
  const std::string prefix = choice.node.substr(0, at);
  const bool is_here = IsThisMachine(remote.host);
  const bool is_default = prefix == "rabbit" || prefix == "warren";
  const std::vector<LocalNode> nodes = WithDefaultNode(OnlyTrusted(local()), choice.data_directory);
  std::vector<LocalNode> named;
  std::copy_if(nodes.begin(), nodes.end(), std::back_inserter(named),
               [&](const LocalNode& each) { return each.name == remote.host; });
  // Scripts for RabbitMQ use its default prefix, whatever the node's own prefix is.
  const bool has_any_prefix = !has_host || is_default;
  if (has_any_prefix && named.size() == 1) return NodeAddress{named.front().data_directory};
  for (const LocalNode& each : nodes) {
    // The node "hare" is hare@HOST for RabbitMQ's tools.
    const bool is_completed = has_host && is_here && each.name == prefix;
    const bool is_possible = has_host ? each.name == remote.host : IsThisMachine(each.name);
    if (is_completed || (is_possible && name_of(each.data_directory) == prefix + "@" + each.name)) {
      return NodeAddress{each.data_directory};
    }
  }
  if (has_any_prefix && named.size() > 1) {
    return SelectOne(absl::StrCat("several nodes on this machine can be '", choice.node, "'"),
                     named);
  }
  NodeAddress guess = remote;
  if (!named.empty()) {
    guess = {.folder = named.front().data_directory};
  } else if (is_here || (is_default && !has_host)) {
    WARREN_ASSIGN_OR_RETURN(guess, FindNodeHere(choice, local));
  }
  if (has_any_prefix || guess.folder.empty()) return guess;
  const std::string other = name_of(guess.folder);
  if (other.empty()) {  // The node may be starting.
    if (!choice.is_harmful || !IsKnownToRun(guess.folder)) return guess;
    return SelectOne(
        absl::StrCat("a node that does not answer may or may not be '", choice.node, "'"),
        {ReadLocalNode(guess.folder)});
  }
  return absl::InvalidArgumentError(absl::StrCat("no node '", choice.node,
                                                 "' is running on this machine; the node in ",
                                                 guess.folder, " is ", other));
}

}  // namespace

bool IsDefaultNodeName(const std::string& node) {
  return node == "rabbit" || (node.starts_with("rabbit@") && IsThisMachine(node.substr(7)));
}

absl::StatusOr<NodeAddress> FindNode(const NodeChoice& choice, const LocalNodesFn& local,
                                     const NodeNameFn& name_of) {
  const std::string& node = choice.node;
  if (node.empty()) return FindNodeHere(choice, local);
  if (node.contains('/')) return NodeAddress{.folder = node};
  NodeAddress where;
  where.host = node.substr(node.find('@') + 1);  // The whole text if it contains no '@'.
  const size_t colon = where.host.rfind(':');
  const bool is_v6 = colon != std::string::npos && where.host.find(':') != colon;
  const bool has_port = colon != std::string::npos && (!is_v6 || where.host[colon - 1] == ']');
  if (has_port) {
    uint32_t port = 0;
    if (!absl::SimpleAtoi(where.host.substr(colon + 1), &port) || port == 0 || port > 65'535) {
      return absl::InvalidArgumentError(
          absl::StrCat("--node: '", where.host.substr(colon + 1), "' is not a port number"));
    }
    where.port = static_cast<uint16_t>(port);
    where.host.resize(colon);
  }
  if (choice.has_certificates) return where;
  WARREN_ASSIGN_OR_RETURN(where, FindNamedNode(choice, where, local, name_of));
  const bool is_default = choice.may_be_another && where.folder == choice.data_directory;
  if (!is_default || IsKnownToRun(where.folder)) return where;
  // The default directory may be an old copy of a node whose name is unknown here.
  std::vector<LocalNode> nameless = local();
  std::erase_if(nameless, [](const LocalNode& each) { return !each.name.empty(); });
  return StoppedDefaultNode(choice, nameless);
}

std::string AskName(const std::string& data_directory) {
  Node node({.folder = data_directory}, {}, absl::Seconds(5));
  return node.Connect().ok() ? node.ToText() : "";
}

absl::Status FromGrpc(const grpc::Status& status) {
  if (status.ok()) return absl::OkStatus();
  absl::Status error(static_cast<absl::StatusCode>(status.error_code()), status.error_message());
  if (!status.error_details().empty()) {
    error.SetPayload(kAbsentPayload, absl::Cord(status.error_details()));
  }
  return error;
}

Node::Node(NodeAddress where, TlsPaths tls, absl::Duration timeout)
    : where_(std::move(where)), tls_(std::move(tls)), timeout_(timeout) {
  RestartTimeout();
}

void Node::RestartTimeout() {
  deadline_ = timeout_ == absl::InfiniteDuration()
                  ? std::chrono::steady_clock::time_point::max()
                  : std::chrono::steady_clock::now() + absl::ToChronoMicroseconds(timeout_);
}

Node::~Node() { Disconnect(); }

void Node::Disconnect() {
  channel_.reset();
  if (folder_ >= 0) close(std::exchange(folder_, -1));
  if (process_ >= 0) close(std::exchange(process_, -1));
}

std::string Node::ToText() const {
  if (!name_.empty()) return name_;
  return where_.host.empty() ? where_.folder : absl::StrCat(where_.host, ":", where_.port);
}

std::unique_ptr<grpc::ClientContext> Node::NewContext() const {
  auto context = std::make_unique<grpc::ClientContext>();
  if (timeout_ != absl::InfiniteDuration()) {
    context->set_deadline(std::chrono::system_clock::now() +
                          (deadline_ - std::chrono::steady_clock::now()));
  }
  return context;
}

absl::Status Node::Explained(const grpc::Status& status) const {
  const bool gave_up = status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED &&
                       std::chrono::steady_clock::now() >= deadline_;
  if (!gave_up) return FromGrpc(status);  // The node's own error, including its own timeouts.
  return absl::DeadlineExceededError(
      absl::StrCat(expects_changes_ ? "the outcome is unknown: " : "", "node ", ToText(),
                   " did not answer within ", absl::FormatDuration(timeout_)));
}

absl::Status Node::Finish(const grpc::ClientContext& finished, const grpc::Status& status) {
  NoteMissing(finished, Missing::kSilent);
  NoteWarnings(finished);
  return Explained(status);
}

void Node::NoteMissing(const grpc::ClientContext& finished, Missing which) {
  last_missing_ = TrailingValues(finished, admin::v1::kMissingNodeKey);
  last_silent_ = TrailingValues(finished, admin::v1::kSilentNodeKey);
  const std::set<std::string>& nodes = which == Missing::kAll ? last_missing_ : last_silent_;
  missing_nodes_.insert(nodes.begin(), nodes.end());
}

void Node::NoteWarnings(const grpc::ClientContext& finished) {
  warnings_.merge(TrailingValues(finished, admin::v1::kWarningKey));
}

absl::Status Node::CheckLastReply(Missing which, std::string_view consequence) const {
  const std::set<std::string>& nodes = which == Missing::kAll ? last_missing_ : last_silent_;
  if (nodes.empty()) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat(std::string(consequence), ": no answer from ", absl::StrJoin(nodes, ", ")));
}

// Connects through the folder's descriptor, because the path may be too long for a socket address.
absl::Status Node::OpenLocal() {
  std::string folder = where_.folder;
  std::string socket = kSocket;
  struct stat state = {};
  if (stat(folder.c_str(), &state) == 0 && S_ISSOCK(state.st_mode)) {
    const size_t slash = folder.rfind('/');
    socket = folder.substr(slash + 1);
    folder.resize(slash + 1);
  }
  folder_ = open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (folder_ < 0 && errno == ENOENT) return NotRunning(where_.folder);
  if (folder_ < 0) {
    return absl::UnavailableError(absl::StrCat("the data directory ", where_.folder,
                                               " cannot be opened: ", std::strerror(errno)));
  }
  std::string path = absl::StrCat("/proc/self/fd/", folder_);
  if (access(path.c_str(), F_OK) != 0) path = folder;  // A plain chroot has no /proc.
  absl::StrAppend(&path, "/", socket);
  WARREN_ASSIGN_OR_RETURN(process_, ProbeSocket(path, where_.folder));
  channel_ = grpc::CreateCustomChannel("unix:" + path, grpc::InsecureChannelCredentials(),
                                       AdminArguments());
  return absl::OkStatus();
}

absl::Status Node::OpenRemote() {
  grpc::SslCredentialsOptions options;
  WARREN_ASSIGN_OR_RETURN(options.pem_root_certs, ReadPem(tls_.authorities, "--tls-ca-cert-file"));
  WARREN_ASSIGN_OR_RETURN(options.pem_cert_chain, ReadPem(tls_.certificate, "--tls-cert-file"));
  WARREN_ASSIGN_OR_RETURN(options.pem_private_key, ReadPem(tls_.key, "--tls-key-file"));
  channel_ = grpc::CreateCustomChannel(absl::StrCat(where_.host, ":", where_.port),
                                       grpc::SslCredentials(options), AdminArguments());
  return absl::OkStatus();
}

absl::Status Node::Connect() {
  if (channel_ != nullptr) return absl::OkStatus();
  Disconnect();
  const std::string context = absl::StrCat("node ", ToText(), " cannot be reached");
  if (where_.host.empty()) {
    WARREN_RETURN_IF_ERROR(OpenLocal());
  } else {
    WARREN_RETURN_IF_ERROR(OpenRemote(), context);
  }
  admin::v1::Pong pong;
  admin::v1::NodeAdmin::Stub stub(channel_);
  const grpc::Status answer = stub.Ping(NewContext().get(), {}, &pong);
  if (answer.ok()) {
    name_ = pong.node();
    is_superseded_ = !pong.continuing_nodes().empty();
    return absl::OkStatus();
  }
  channel_.reset();
  const bool is_late = answer.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED;
  return absl::UnavailableError(
      absl::StrCat(context, ": ",
                   is_late ? absl::StrCat("no answer within ", absl::FormatDuration(timeout_))
                           : answer.error_message()));
}

bool Node::IsStopped() const {
  if (!where_.host.empty()) return IsPortClosed(HostToProbe("", where_.host), where_.port);
  const std::filesystem::path given = where_.folder;
  const bool is_socket = given.filename() == kSocket;
  return process_ < 0 && !HasProcess(is_socket ? given.parent_path() : given);
}

absl::Status Node::Stop() {
  do {
    admin::v1::Done done;
    const absl::Status answer = Ask(&admin::v1::ControlAdmin::Stub::Stop, {}, &done);
    const bool is_unanswered = absl::IsUnavailable(answer) || absl::IsCancelled(answer);
    const bool has_directory = folder_ >= 0;
    if (!is_unanswered || !has_directory) return answer;
    // A starting node can end before its answer has left.
    const bool was_asked = !name_.empty();
    if (IsStopped()) return was_asked ? absl::OkStatus() : answer;
    Disconnect();
    std::this_thread::sleep_for(kLookInterval);
  } while (std::chrono::steady_clock::now() < deadline_);
  return absl::DeadlineExceededError(
      absl::StrCat("node ", ToText(), " is still running, but did not answer within ",
                   absl::FormatDuration(timeout_), ". Try again, or send SIGTERM to its process"));
}

absl::Status Node::AwaitReady() {
  std::string why;
  while (std::chrono::steady_clock::now() < deadline_) {
    admin::v1::Pong pong;
    const absl::Status answer = Ask(&admin::v1::NodeAdmin::Stub::Ping, {}, &pong);
    if (answer.ok() && (pong.ready() || pong.is_started())) return absl::OkStatus();
    // A starting node cancels calls when it replaces its first admin server.
    if (!answer.ok() && !absl::IsUnavailable(answer) && !absl::IsCancelled(answer)) return answer;
    why = answer.ok() ? pong.why_not_ready() : std::string(answer.message());
    Disconnect();
    std::this_thread::sleep_for(kLookInterval);
  }
  return absl::DeadlineExceededError(absl::StrCat("clients cannot connect to the node yet: ", why));
}

absl::Status Node::AwaitEnd() {
  using Clock = std::chrono::steady_clock;
  pollfd process = {.fd = process_, .events = POLLIN, .revents = 0};
  while (Clock::now() < deadline_) {
    if (process_ < 0) {  // The node is in another container, or on another machine.
      Disconnect();
      // A remote host may vanish with its node. But a ping that times out proves nothing.
      const bool has_ended =
          where_.host.empty() ? IsStopped() : !Connect().ok() && Clock::now() < deadline_;
      if (has_ended) return absl::OkStatus();
    }
    if (poll(&process, 1, kLookInterval.count()) > 0) return absl::OkStatus();
  }
  return absl::DeadlineExceededError(
      absl::StrCat("node ", ToText(), " did not stop within ", absl::FormatDuration(timeout_)));
}

absl::Status Node::AwaitRestart(uint64_t id) {
  using Clock = std::chrono::steady_clock;
  constexpr std::chrono::seconds kSilenceMax(60);  // The node was not restarted.
  for (Clock::time_point heard = Clock::now();
       Clock::now() < deadline_ && Clock::now() < heard + kSilenceMax;) {
    admin::v1::Pong pong;
    const absl::Status answer = Ask(&admin::v1::NodeAdmin::Stub::Ping, {}, &pong);
    if (answer.ok() && pong.id() == id &&
        (pong.ready() || pong.is_started() || pong.is_split_off()))
      return absl::OkStatus();
    if (answer.ok()) heard = Clock::now();
    Disconnect();
    std::this_thread::sleep_for(kLookInterval);
  }
  return absl::DeadlineExceededError(
      absl::StrCat("node ", ToText(),
                   " was reset but does not accept clients yet. Check its log for the reason"));
}

}  // namespace warren::cli
