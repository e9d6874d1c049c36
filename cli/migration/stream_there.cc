// The StreamEnd in the other cluster: a client of the stream protocol that waits for each answer.
#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "amqp/client/stream.h"
#include "base/status_macros.h"
#include "base/text/percent_encoding.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/stream_end.h"
#include "protocols/stream/codec.h"

namespace warren::cli {
namespace {

namespace sp = broker::stream_protocol;

constexpr std::chrono::seconds kStreamAnswerTimeout(120);
constexpr size_t kStreamFrameBytesMax = 600 << 20;  // More than the largest message.
constexpr size_t kStreamReadBytes = 4 << 20;
constexpr size_t kPublishFrameBytes = 512 << 10;
constexpr size_t kBytesPerEntry = 64;
constexpr uint16_t kChunksPerRound = 64;

absl::Status StatusOfCode(sp::Code code) {
  if (code == sp::Code::kOk) return absl::OkStatus();
  const std::string text =
      absl::StrCat("the stream protocol answers with the code ", static_cast<int>(code));
  const bool is_lasting = code == sp::Code::kAuthenticationFailure ||
                          code == sp::Code::kVhostAccessRefused || code == sp::Code::kAccessRefused;
  return is_lasting ? absl::FailedPreconditionError(absl::StrCat(text, ": access refused"))
                    : absl::UnavailableError(text);
}

// RabbitMQ 3 stores no cluster name until one is set. Each node then reports its own name instead,
// with the full name of its machine.
absl::Status RequireNodeOf(const OldCluster& old, const std::string& cluster, bool is_warren) {
  if (cluster.empty() || cluster == old.reported_name()) return absl::OkStatus();
  const std::string other = absl::StrCat("this is the cluster '", cluster, "'");
  if (is_warren || old.is_warren()) return absl::FailedPreconditionError(other);
  WARREN_ASSIGN_OR_RETURN(const boost::json::array nodes, old.List("/api/nodes"));
  const auto without_domain = [](const std::string& name) {
    return name.substr(0, name.find('.', name.find('@')));
  };
  for (const boost::json::value& each : nodes) {
    const std::string node = TextOf(each, "name");
    if (node.ends_with("@localhost") ? cluster.starts_with(node.substr(0, node.find('@') + 1))
                                     : without_domain(cluster) == without_domain(node))
      return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrCat(other, "; if it is a node of the old one, run rabbitmqctl set_cluster_name '",
                   old.name(), "' there"));
}

// Frames, and responses that are decoded from them, are valid until the next call.
class StreamSocket {
 public:
  // Never returns NOT_FOUND, which would mean that there is no stream to copy.
  absl::Status Open(const amqp::Uri& uri, const OldCluster& old, const std::string& vhost) {
    const absl::Status status = LogIn(uri, old, vhost);
    return absl::IsNotFound(status) ? absl::UnavailableError(status.message()) : status;
  }

  absl::Status LogIn(const amqp::Uri& uri, const OldCluster& old, const std::string& vhost) {
    WARREN_ASSIGN_OR_RETURN(const auto options, amqp::client::ConnectionOptions::FromUri(uri));
    WARREN_ASSIGN_OR_RETURN(socket_, Await<std::shared_ptr<amqp::client::Stream>>([&](auto done) {
                              amqp::client::OpenStream(&context_, options, std::move(done));
                            }));
    sp::PeerPropertiesResponse peer;
    WARREN_RETURN_IF_ERROR(
        Ask(sp::PeerProperties{.properties = {{"connection_name", kMigrationName}}}, &peer));
    for (const auto& [key, value] : peer.properties) properties_[std::string(key)] = value;
    // An advertised address such as localhost can lead to this cluster, which has the same user and
    // the same streams.
    WARREN_RETURN_IF_ERROR(RequireNodeOf(old, Property("cluster_name"), IsWarren()));
    WARREN_RETURN_IF_ERROR(Call<sp::SaslHandshakeResponse>(sp::SaslHandshake()));
    const std::string login = '\0' + options.username + '\0' + options.password.Reveal();
    WARREN_RETURN_IF_ERROR(Call<sp::SaslAuthenticateResponse>(
        sp::SaslAuthenticate{.mechanism = "PLAIN", .data = {login}}));
    sp::Tune tune;
    WARREN_RETURN_IF_ERROR(Expect(&tune));
    WARREN_RETURN_IF_ERROR(Send(sp::Tune{.frame_bytes_max = tune.frame_bytes_max}));
    return Call<sp::OpenResponse>(sp::Open{.vhost = vhost});
  }

  std::string Property(const std::string& name) { return properties_[name]; }
  bool IsWarren() { return absl::StrContains(Property("copyright"), "Warren"); }

  template <typename Command>
  absl::Status Send(const Command& command) {
    output_.clear();
    sp::AppendFrame(command, &output_);
    pieces_ = {output_};
    return Await<size_t>([&](auto done) { socket_->Write(pieces_, std::move(done)); }).status();
  }

  absl::StatusOr<sp::Frame> Next() {
    while (true) {
      const sp::FrameResult parsed =
          sp::ParseFrame(std::string_view(input_).substr(taken_), kStreamFrameBytesMax);
      if (parsed.status == sp::FrameStatus::kNeedMore) {
        if (absl::Status status = ReadMore(); !status.ok()) return status;
        continue;
      }
      if (parsed.status != sp::FrameStatus::kFrame) return absl::DataLossError("invalid frame");
      taken_ += parsed.size;
      const sp::Key key = parsed.frame.id.key;
      if (key == sp::Key::kMetadataUpdate || key == sp::Key::kClose ||
          key == sp::Key::kPublishError || key == sp::Key::kCredit) {
        return absl::UnavailableError("the stream is not available, or has refused a request");
      }
      return parsed.frame;
    }
  }

  // Skips other frames.
  template <typename Response>
  absl::Status Expect(Response* response) {
    while (true) {
      WARREN_ASSIGN_OR_RETURN(const sp::Frame frame, Next());
      if (frame.id != Response::kId) continue;
      return sp::Decode(frame, response) ? absl::OkStatus() : absl::DataLossError("invalid frame");
    }
  }

  template <typename Request, typename Response>
  absl::Status Ask(const Request& request, Response* response) {
    WARREN_RETURN_IF_ERROR(Send(request));
    return Expect(response);
  }

  template <typename Response, typename Request>
  absl::Status Call(const Request& request) {
    Response response;
    WARREN_RETURN_IF_ERROR(Ask(request, &response));
    return StatusOfCode(response.code);
  }

 private:
  template <typename Result, typename Start>
  absl::StatusOr<Result> Await(Start start) {
    const auto result = std::make_shared<std::optional<absl::StatusOr<Result>>>();
    start([result](absl::StatusOr<Result> given) { result->emplace(std::move(given)); });
    const auto deadline = std::chrono::steady_clock::now() + kStreamAnswerTimeout;
    context_.restart();
    while (!result->has_value()) {
      if (context_.run_one_until(deadline) == 0) return absl::UnavailableError("no answer");
    }
    return std::move(**result);
  }

  absl::Status ReadMore() {
    input_.erase(0, std::exchange(taken_, 0));
    WARREN_ASSIGN_OR_RETURN(const size_t size, Await<size_t>([&](auto done) {
                              socket_->Read(received_.data(), received_.size(), std::move(done));
                            }));
    input_.append(received_, 0, size);
    return absl::OkStatus();
  }

  std::string received_ = std::string(256 << 10, '\0');
  std::string input_;
  size_t taken_ = 0;  // Of input_.
  std::string output_;
  std::vector<std::string_view> pieces_;
  std::map<std::string, std::string> properties_;
  boost::asio::io_context context_;
  std::shared_ptr<amqp::client::Stream> socket_;
};

class StreamThere final : public StreamEnd {
 public:
  StreamThere(const OldCluster* old, const admin::v1::Queue& stream) : old_(*old), queue_(stream) {}

  // Connects to the leader, because only that knows where the stream ends.
  absl::Status Connect(MissingStream missing) {
    absl::Status failure = absl::FailedPreconditionError("the stream protocol is not enabled");
    for (const amqp::Uri& uri : old_.stream_uris()) {
      socket_ = std::make_unique<StreamSocket>();
      failure = base::Annotate(socket_->Open(uri, old_, queue_.vhost()), uri.ToText());
      if (failure.ok()) return GoToLeader(uri, missing);
    }
    return failure;
  }

  absl::StatusOr<StreamEntries> Read(uint64_t offset) override {
    StreamEntries entries;
    std::optional<uint64_t> last_chunk;
    if (is_dense()) {
      WARREN_ASSIGN_OR_RETURN(last_chunk, FindLastChunk());
      if (!last_chunk) return entries;
    }
    WARREN_RETURN_IF_ERROR(socket_->Call<sp::SubscribeResponse>(
        sp::Subscribe{.stream = queue_.name(),
                      .start = stream::Offset(std::min(offset, last_chunk.value_or(offset))),
                      .credit = kChunksPerRound}));
    read_bytes_ = 0;
    while (true) {
      WARREN_ASSIGN_OR_RETURN(const bool has_more, ReadRound(offset, last_chunk, &entries));
      if (!has_more || (read_bytes_ >= kStreamReadBytes && !entries.empty())) break;
      WARREN_RETURN_IF_ERROR(socket_->Send(sp::Credit{.credit = kChunksPerRound}));
    }
    WARREN_RETURN_IF_ERROR(socket_->Call<sp::UnsubscribeResponse>(sp::Unsubscribe()));
    return entries;
  }

  absl::Status Append(const std::string& publisher, const StreamEntries& entries) override {
    WARREN_RETURN_IF_ERROR(socket_->Call<sp::DeclarePublisherResponse>(
        sp::DeclarePublisher{.reference = publisher, .stream = queue_.name()}));
    int minor = 0;
    const std::string& version = old_.version();
    const bool reads_headers =
        !version.starts_with("3.") ||
        (absl::SimpleAtoi(version.substr(2, version.find('.', 2) - 2), &minor) && minor >= 13);
    StreamEntries frame;
    size_t bytes = 0;
    for (StreamEntry each : entries) {
      if (!reads_headers) each.encoded = WithoutHeaderSection(each.encoded);
      const size_t size = each.encoded.size() + kBytesPerEntry;
      if (bytes + size > kPublishFrameBytes) {
        if (absl::Status status = Publish(std::exchange(frame, {})); !status.ok()) return status;
        bytes = 0;
      }
      bytes += size;
      frame.push_back(std::move(each));
    }
    WARREN_RETURN_IF_ERROR(Publish(frame));
    return socket_->Call<sp::DeletePublisherResponse>(sp::DeletePublisher());
  }

  absl::StatusOr<uint64_t> LastId(const std::string& publisher) override {
    sp::QueryPublisherSequenceResponse response;
    WARREN_RETURN_IF_ERROR(socket_->Ask(
        sp::QueryPublisherSequence{.reference = publisher, .stream = queue_.name()}, &response));
    WARREN_RETURN_IF_ERROR(StatusOfCode(response.code));
    return response.sequence.value();
  }

  absl::StatusOr<StoredOffsets> ListOffsets() override {
    return ListOffsetsThere(old_, queue_.vhost(), queue_.name());
  }

  absl::StatusOr<std::optional<uint64_t>> FindOffset(const std::string& name) override {
    sp::QueryOffsetResponse response;
    WARREN_RETURN_IF_ERROR(
        socket_->Ask(sp::QueryOffset{.reference = name, .stream = queue_.name()}, &response));
    if (response.code == sp::Code::kNoOffset) return std::nullopt;
    WARREN_RETURN_IF_ERROR(StatusOfCode(response.code));
    return std::optional(response.offset.value());
  }

  // The command has no response, and RabbitMQ executes it in the background.
  absl::Status StoreOffset(const std::string& name, uint64_t offset) override {
    WARREN_RETURN_IF_ERROR(socket_->Send(sp::StoreOffset{
        .reference = name, .stream = queue_.name(), .offset = stream::Offset(offset)}));
    for (int attempt = 0; attempt < 100; ++attempt) {
      WARREN_ASSIGN_OR_RETURN(const std::optional<uint64_t> stored, FindOffset(name));
      if (stored >= offset) return absl::OkStatus();
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    return absl::UnavailableError(absl::StrCat("the offset of '", name, "' was not stored"));
  }

  bool is_dense() const override { return socket_->IsWarren(); }

 private:
  absl::Status GoToLeader(amqp::Uri uri, MissingStream missing) {
    sp::MetadataResponse response;
    WARREN_RETURN_IF_ERROR(socket_->Ask(sp::Metadata{.streams = {queue_.name()}}, &response));
    if (response.streams.size() != 1) return absl::DataLossError("invalid frame");
    const sp::StreamMetadata& found = response.streams.front();
    if (found.code == sp::Code::kStreamDoesNotExist) {
      if (missing == MissingStream::kReport) return absl::NotFoundError("it does not exist there");
      WARREN_RETURN_IF_ERROR(Create());
      return GoToLeader(std::move(uri), MissingStream::kReport);
    }
    WARREN_RETURN_IF_ERROR(StatusOfCode(found.code));
    const auto leader =
        std::ranges::find(response.nodes, found.leader, &sp::NodeMetadata::reference);
    if (leader == response.nodes.end()) return absl::UnavailableError("it has no leader there");
    const bool has_replicas = !found.replicas.empty();
    uri.host = leader->host;
    uri.port = static_cast<uint16_t>(leader->port);
    auto direct = std::make_unique<StreamSocket>();
    const absl::Status opened = direct->Open(uri, old_, queue_.vhost());
    if (opened.ok()) socket_ = std::move(direct);
    // A node without the stream's only replica refuses a subscription, and Warren serves it
    // anywhere.
    if (opened.ok() || !has_replicas || is_dense()) return absl::OkStatus();
    return base::Annotate(opened, absl::StrCat("its leader advertises ", uri.ToText()));
  }

  absl::Status Create() {
    boost::system::error_code ignored;
    const boost::json::value arguments = boost::json::parse(queue_.arguments().text(), ignored);
    std::map<std::string, std::string> texts;
    for (const char* const key : {"max-age", "max-length-bytes", "stream-max-segment-size-bytes"}) {
      const boost::json::value& value = FieldOf(arguments, absl::StrCat("x-", key).c_str());
      if (value.is_null()) continue;
      texts[key] = value.is_string() ? TextOf(value) : boost::json::serialize(value);
    }
    return socket_->Call<sp::CreateResponse>(sp::Create{
        .stream = queue_.name(), .arguments = sp::StringMap(texts.begin(), texts.end())});
  }

  absl::StatusOr<std::optional<uint64_t>> FindLastChunk() {
    sp::StreamStatsResponse response;
    WARREN_RETURN_IF_ERROR(socket_->Ask(sp::StreamStats{.stream = queue_.name()}, &response));
    WARREN_RETURN_IF_ERROR(StatusOfCode(response.code));
    for (const auto& [key, value] : response.statistics) {
      if (key == "committed_chunk_id" && value >= 0)
        return std::optional(static_cast<uint64_t>(value));
    }
    return std::nullopt;
  }

  // Takes the chunks for one round of credit. Returns whether more may follow. Warren tells its
  // `last_chunk`. RabbitMQ does not, but sends the chunks that it has before it answers the next
  // request.
  absl::StatusOr<bool> ReadRound(uint64_t from, std::optional<uint64_t> last_chunk,
                                 StreamEntries* entries) {
    if (!last_chunk) {
      WARREN_RETURN_IF_ERROR(
          socket_->Send(sp::QueryOffset{.reference = kMigrationName, .stream = queue_.name()}));
    }
    size_t chunks = 0;
    while (!last_chunk || chunks < kChunksPerRound) {
      WARREN_ASSIGN_OR_RETURN(const sp::Frame frame, socket_->Next());
      if (frame.id == sp::QueryOffsetResponse::kId) break;
      if (frame.id.key != sp::Key::kDeliver) continue;
      sp::Deliver deliver;
      const stream::ChunkHeader& header = deliver.chunk.header;
      if (!sp::Decode(frame, &deliver) || !stream::IsIntact(header, deliver.chunk.data))
        return absl::DataLossError("a chunk is damaged");
      ++chunks;
      read_bytes_ += header.data_bytes + kBytesPerEntry * header.entries;
      WARREN_RETURN_IF_ERROR(SplitChunk({.offset = header.first_offset.value(),
                                         .time_ms = header.timestamp.ms,
                                         .encoded = std::string(deliver.chunk.data)},
                                        from, entries));
      if (last_chunk && header.first_offset.value() >= *last_chunk) return false;
    }
    return chunks >= kChunksPerRound;
  }

  absl::Status Publish(const StreamEntries& entries) {
    if (entries.empty()) return absl::OkStatus();
    sp::Publish publish;
    for (const StreamEntry& each : entries) {
      const std::optional<stream::Entry> entry = stream::EntryReader(each.encoded).Next();
      if (!entry) return absl::DataLossError("an entry is damaged");
      publish.entries.push_back({stream::PublishingId(each.end), *entry});
    }
    WARREN_RETURN_IF_ERROR(socket_->Send(publish));
    for (size_t confirmed = 0; confirmed < entries.size();) {
      sp::PublishConfirm confirm;
      WARREN_RETURN_IF_ERROR(socket_->Expect(&confirm));
      confirmed += confirm.publishing_ids.size();
    }
    return absl::OkStatus();
  }

  const OldCluster& old_;
  const admin::v1::Queue queue_;
  std::unique_ptr<StreamSocket> socket_;
  size_t read_bytes_ = 0;  // By the current Read().
};

}  // namespace

absl::StatusOr<std::unique_ptr<StreamEnd>> OpenStreamThere(const OldCluster* old,
                                                           const admin::v1::Queue& stream,
                                                           MissingStream missing) {
  auto there = std::make_unique<StreamThere>(old, stream);
  WARREN_RETURN_IF_ERROR(there->Connect(missing));
  return std::unique_ptr<StreamEnd>(std::move(there));
}

absl::StatusOr<StoredOffsets> ListOffsetsThere(const OldCluster& old, const std::string& vhost,
                                               const std::string& stream) {
  const auto tracking = old.Get(absl::StrCat("/api/stream/", base::EncodePercent(vhost), "/",
                                             base::EncodePercent(stream), "/tracking"));
  if (absl::StrContains(tracking.status().message(), "HTTP status 4"))
    return absl::UnimplementedError(tracking.status().message());
  WARREN_RETURN_IF_ERROR(tracking.status());
  const boost::json::value& listed = FieldOf(*tracking, "offsets");
  if (listed.is_null()) return absl::UnimplementedError("the answer has no offsets");
  StoredOffsets offsets;
  if (!listed.is_object()) return offsets;  // RabbitMQ may write an empty object as a list.
  for (const auto& each : listed.get_object()) {
    if (const auto offset = CountOf(listed, each.key_c_str())) offsets[each.key_c_str()] = *offset;
  }
  return offsets;
}

}  // namespace warren::cli
