#include "server/standby/site_service.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"

#include "base/clock.h"
#include "base/process/descriptor_limit.h"
#include "base/status_macros.h"
#include "base/threads/thread_name.h"
#include "base/threads/timed_wait.h"
#include "proto/site.grpc.pb.h"
#include "replication/transport/config.h"
#include "replication/transport/grpc/peer_connection_gate.h"
#include "replication/transport/grpc/unauthenticated_connections.h"
#include "server/config/text_file.h"
#include "server/standby/site_credentials.h"
#include "server/standby/stream_link.h"

namespace warren::server {
namespace {

using site::v1::Frame;

constexpr int kSiteThreadsMax = 16;
constexpr std::chrono::seconds kListenAgain(1);
constexpr auto kFrameBytesMax = static_cast<int>(standby::kMessageBytesMax);

template <typename Stream, typename Context>
FrameStream FramesOf(Stream* stream, Context* context, const SiteService::Platform& platform) {
  const auto may_continue = [context, &platform] {
    if (!platform.is_superseded()) return true;
    context->TryCancel();
    return false;
  };
  return {.read =
              [stream, may_continue](std::string* bytes) {
                Frame frame;
                if (!stream->Read(&frame) || !may_continue()) return false;
                *bytes = std::move(*frame.mutable_compressed());
                return true;
              },
          .write =
              [stream, may_continue](std::string bytes) {
                Frame frame;
                frame.set_compressed(std::move(bytes));
                return may_continue() && stream->Write(frame);
              },
          .cancel = [context] { context->TryCancel(); }};
}

absl::Status Talk(const SiteService::Platform& platform, broker::SiteLinkId id,
                  StreamOutbox* outbox, const std::string& address, const std::string& secret) {
  WARREN_ASSIGN_OR_RETURN(const SiteCredentials own, DeriveSiteCredentials(secret));
  grpc::ChannelArguments arguments;
  arguments.SetSslTargetNameOverride(kSiteCertificateName);
  arguments.SetMaxReceiveMessageSize(kFrameBytesMax);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);  // No pause from an earlier failure.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  const auto stub = site::v1::Sites::NewStub(grpc::CreateCustomChannel(
      "dns:///" + address, grpc::SslCredentials({own.authority, own.key, own.certificate}),
      arguments));
  grpc::ClientContext context;
  SetCancel(outbox, [&context] { context.TryCancel(); });
  const auto stream = stub->Talk(&context);
  RunStream(platform.broker, id, outbox, FramesOf(stream.get(), &context, platform));
  const grpc::Status status = stream->Finish();
  if (status.ok()) return absl::OkStatus();
  if (!absl::StrContains(status.error_message(), "Ssl handshake"))
    return absl::UnavailableError(status.error_message());
  return absl::UnavailableError("the TLS handshake has failed; both sites need the same secret");
}

absl::StatusOr<broker::FirstRole> FirstRoleOf(const StandbySettings& settings,
                                              const broker::Topology& topology) {
  if (settings.first_role == StandbySettings::Role::kNone || topology.site().version > 0)
    return broker::FirstRole();
  if (settings.secret_file.empty())
    return absl::InvalidArgumentError("warren.standby.first_role needs warren.standby.secret_file");
  const FileText secret = ReadTextFile(settings.secret_file);
  if (!secret.fault.empty())
    return absl::InvalidArgumentError("warren.standby.secret_file: " + secret.fault);
  broker::Pairing pairing{
      .secret = std::string(absl::StripAsciiWhitespace(secret.text)),
      .peer_addresses = absl::StrSplit(settings.peers, absl::ByAnyChar(", "), absl::SkipEmpty()),
      .kept_user = settings.kept_user};
  topology.ForEachUser([&](const cluster::User& user) {
    const bool is_first = pairing.kept_user.empty() || user.name < pairing.kept_user;
    if (settings.kept_user.empty() && is_first &&
        std::ranges::count(user.tags, "administrator") > 0)
      pairing.kept_user = user.name;
  });
  WARREN_RETURN_IF_ERROR(broker::AllowStandby({}, pairing, 1).status(), "warren.standby");
  const bool is_active = settings.first_role == StandbySettings::Role::kActive;
  return broker::FirstRole{is_active ? cluster::SiteRole::kActive : cluster::SiteRole::kStandby,
                           std::move(pairing)};
}

}  // namespace

// TLS admits only clients that know the secret. Until their call arrives, the limits for
// unauthenticated connections apply.
class SiteService::Listener final : public site::v1::Sites::Service {
 public:
  explicit Listener(const Platform* platform) : platform_(*platform) {}
  ~Listener() override {
    if (gate_ != nullptr) gate_->Stop();
    if (server_ != nullptr) server_->Shutdown(std::chrono::system_clock::now());
  }

  absl::Status Open(const std::string& address, const std::string& secret) {
    WARREN_ASSIGN_OR_RETURN(const SiteCredentials own, DeriveSiteCredentials(secret));
    grpc::SslServerCredentialsOptions tls(
        GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
    tls.pem_root_certs = own.authority;
    tls.pem_key_cert_pairs.push_back({own.key, own.certificate});
    const replication::PeerConnectionGate::Options options{
        .unproven = &unauthenticated_,
        .descriptors_max = base::DescriptorsMaxForPeers(base::DescriptorsMax()),
        .log = platform_.log,
        .clock = &clock_};
    WARREN_ASSIGN_OR_RETURN(gate_, replication::PeerConnectionGate::Open(address, options));
    using Option = grpc::ServerBuilder::SyncServerOption;
    using FromFd = grpc::ServerBuilder::experimental_type::ExternalConnectionType;
    grpc::ServerBuilder builder;
    builder.SetSyncServerOption(Option::NUM_CQS, 1);
    builder.SetSyncServerOption(Option::MIN_POLLERS, 1);
    builder.SetSyncServerOption(Option::MAX_POLLERS, 1);
    builder.SetResourceQuota(grpc::ResourceQuota("sites").SetMaxThreads(kSiteThreadsMax));
    builder.SetMaxReceiveMessageSize(kFrameBytesMax);
    builder.AddChannelArgument(
        GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS,
        static_cast<int>(absl::ToInt64Milliseconds(replication::kHandshakeTimeMax)));
    auto acceptor = builder.experimental().AddExternalConnectionAcceptor(
        FromFd::FROM_FD, grpc::SslServerCredentials(tls));
    builder.RegisterService(this);
    server_ = builder.BuildAndStart();
    if (server_ == nullptr) return absl::InternalError("gRPC cannot start a server");
    gate_->Start({.plaintext = nullptr, .tls = std::move(acceptor)});
    return absl::OkStatus();
  }

  grpc::Status Talk(grpc::ServerContext* context,
                    grpc::ServerReaderWriter<Frame, Frame>* stream) override {
    unauthenticated_.Release(context->peer());
    ServeStream(platform_.broker, FramesOf(stream, context, platform_),
                broker::SiteHost::Peer::kSite);
    return grpc::Status::OK;
  }

 private:
  const Platform& platform_;
  base::SystemClock clock_;
  replication::UnauthenticatedConnections unauthenticated_;
  std::unique_ptr<replication::PeerConnectionGate> gate_;
  std::unique_ptr<grpc::Server> server_;
};

SiteService::SiteService(StandbySettings settings, Platform platform)
    : settings_(std::move(settings)), platform_(std::move(platform)) {}

SiteService::~SiteService() { Stop(); }

absl::StatusOr<std::unique_ptr<SiteService>> SiteService::Start(const StandbySettings& settings,
                                                                Platform platform) {
  const std::shared_ptr<const broker::Topology> topology = platform.broker->topology();
  WARREN_ASSIGN_OR_RETURN(broker::FirstRole first_role, FirstRoleOf(settings, *topology));
  if (topology->site().version == 0 && platform.mark.Exists())
    first_role.standby_mark = platform.mark.path();
  std::unique_ptr<SiteService> service(new SiteService(settings, std::move(platform)));
  SiteService* const self = service.get();
  self->platform_.serve(broker::WhyNoClients(topology->site(), first_role));
  broker::SitePlatform for_host{
      .after =
          [self](absl::Duration delay, absl::AnyInvocable<void()> task) {
            const Clock::time_point at = Clock::now() + absl::ToChronoNanoseconds(delay);
            self->Update([&] { self->timers_.emplace(at, std::move(task)); });
          },
      .connect = std::bind_front(&SiteService::Connect, self),
      .changed =
          [self](const cluster::Site& site) {
            if (site.version == 0) return;
            self->Update([&] {
              self->why_no_clients_ = self->host_->why_no_clients();
              self->role_ = site.role;
              self->secret_ = site.secret;
              self->listen_at_ = {};
            });
          }};
  self->platform_.broker->WithSites([&](broker::SiteHost& sites) {
    self->host_ = &sites;
    sites.Begin(std::move(for_host), std::move(first_role));
  });
  return service;
}

void SiteService::Stop() {
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(is_stopping_, true)) return;
    changed_.notify_all();
  }
  platform_.broker->WithSites([](broker::SiteHost& sites) { sites.End(); });
  if (thread_.joinable()) thread_.join();
  listener_.reset();
  connections_.clear();
}

void SiteService::Update(absl::FunctionRef<void()> change) {
  const std::lock_guard lock(mutex_);
  if (is_stopping_) return;
  change();
  changed_.notify_all();
  if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
}

void SiteService::Run() {
  base::NameThisThread("sites");
  const replication::ShardNo shard = platform_.broker->core().catalog().shard();
  std::unique_lock lock(mutex_);
  while (!is_stopping_) {
    const Clock::time_point now = Clock::now();
    if (!timers_.empty() && timers_.begin()->first <= now) {
      auto task = std::move(timers_.extract(timers_.begin()).mapped());
      platform_.broker->node().Post(
          shard, [task = std::move(task)](replication::Shard&) mutable { task(); });
    } else if (why_no_clients_ || listen_at_ <= now) {
      const std::optional<std::string> why = std::exchange(why_no_clients_, {});
      const std::optional<cluster::SiteRole> role = std::exchange(role_, {});
      const std::string secret = secret_;
      listen_at_ = Clock::time_point::max();
      lock.unlock();
      if (why) platform_.serve(*why);
      Listen(secret);
      if (role && std::exchange(marked_role_, role) != role) Mark(*role);
      lock.lock();
      if (!secret.empty() && !listens_) listen_at_ = std::min(listen_at_, now + kListenAgain);
    } else {
      const Clock::time_point next =
          timers_.empty() ? now + std::chrono::hours(1) : timers_.begin()->first;
      base::WaitFor(changed_, lock, absl::FromChrono(std::min(next, listen_at_) - now), [&] {
        return is_stopping_ || why_no_clients_ ||
               (!timers_.empty() && timers_.begin()->first < next);
      });
    }
  }
}

void SiteService::Mark(cluster::SiteRole role) const {
  const absl::Status status = platform_.mark.Follow(role);
  // With that first role, a cluster without data refuses clients anyway.
  if (status.ok() || settings_.first_role == StandbySettings::Role::kStandby) return;
  platform_.log.Warning("standby.mark_failed", {{"why", status.ToString()}});
}

void SiteService::Listen(const std::string& secret) {
  if (listener_ != nullptr && secret == listener_secret_) return;
  listens_ = false;
  listener_.reset();
  if (secret.empty()) return;
  const std::string address = settings_.listener.ToListenText();
  auto listener = std::make_unique<Listener>(&platform_);
  if (const absl::Status opened = listener->Open(address, secret); !opened.ok()) {
    if (std::exchange(has_reported_failure_, true)) return;
    return platform_.log.Error("standby.listener_failed",
                               {{"address", address}, {"why", opened.ToString()}});
  }
  listener_ = std::move(listener);
  listener_secret_ = secret;
  has_reported_failure_ = false;
  listens_ = true;
  platform_.log.Info("standby.listener_started", {{"address", address}});
}

std::unique_ptr<broker::SiteLink> SiteService::Connect(broker::SiteLinkId id,
                                                       const std::string& address,
                                                       const std::string& secret) {
  connections_.remove_if([](const std::future<void>& each) {
    return each.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  });
  NewLink made = MakeLink();
  connections_.push_back(
      std::async(std::launch::async, [this, id, address, secret, outbox = made.outbox] {
        base::NameThisThread("site reader");
        ReportEnd(platform_.broker, id, Talk(platform_, id, outbox.get(), address, secret));
      }));
  return std::move(made.link);
}

}  // namespace warren::server
