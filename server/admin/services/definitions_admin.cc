#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/rabbitmq_version.h"
#include "cluster/catalog/state_of.h"
#include "cluster/definitions/export.h"
#include "cluster/definitions/import.h"
#include "cluster/definitions/paused_links.h"
#include "cluster/parameters/json_text.h"
#include "operations/definitions/policy_notes.h"
#include "operations/definitions/preview.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/change_requests.h"
#include "server/admin/pieces.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

constexpr size_t kDefinitionsBytesMax = size_t{256} << 20;

// Returns whether the definitions do not name their virtual host, because they were exported from a
// single one. `json` may be invalid; the import then reports the error.
bool AreOfOneVhost(const std::string& json) {
  constexpr std::array<std::string_view, 3> kOfClusters = {"vhosts", "users", "global_parameters"};
  const boost::json::value file = cluster::ParseStoredJson(json);
  if (!file.is_object()) return false;
  for (const auto& [key, value] : file.get_object()) {
    if (!value.is_array()) continue;
    const boost::json::array& list = value.get_array();
    const std::string_view section(key.data(), key.size());
    const bool is_of_cluster =
        std::find(kOfClusters.begin(), kOfClusters.end(), section) != kOfClusters.end();
    if (is_of_cluster && !list.empty()) return false;
    const bool names_vhost = std::any_of(list.begin(), list.end(), [](const auto& each) {
      return each.is_object() && each.get_object().contains("vhost");
    });
    if (names_vhost) return false;
  }
  return true;
}

// Joins all pieces. The result has the settings of the first one.
grpc::Status ReadUpload(const ServerContext& call, grpc::ServerReader<api::Piece>* reader,
                        api::Piece* whole) {
  api::Piece piece;
  for (bool has_more = reader->Read(whole); has_more && reader->Read(&piece);) {
    if (whole->text().size() + piece.text().size() > kDefinitionsBytesMax) {
      return {grpc::StatusCode::INVALID_ARGUMENT,
              absl::StrCat("the definitions are larger than ", kDefinitionsBytesMax >> 20, " MiB")};
    }
    whole->mutable_text()->append(piece.text());
  }
  if (!call.IsCancelled()) return grpc::Status::OK;
  return {grpc::StatusCode::CANCELLED,
          "the client disconnected before it had sent all definitions"};
}

void AddTexts(const std::vector<cluster::DefinitionFault>& faults,
              google::protobuf::RepeatedPtrField<std::string>* texts) {
  for (const cluster::DefinitionFault& each : faults) {
    texts->Add(absl::StrCat(each.path, ": ", each.what));
  }
}

class DefinitionsAdmin final : public api::DefinitionsAdmin::Service {
 public:
  explicit DefinitionsAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ExportDefinitions(ServerContext*, const api::ExportDefinitionsRequest* request,
                                 grpc::ServerWriter<api::Piece>* writer) override {
    cluster::ExportOptions options{.vhost = std::nullopt,
                                   .hashes = cluster::PasswordHashes::kWrite,
                                   .rabbit_version = base::kRabbitMqVersion,
                                   .product_version = admin_.facts().version,
                                   .cluster_name = admin_.context().ClusterName()};
    if (request->has_vhost()) {
      if (grpc::Status missing = admin_.FindVhost(request->vhost()); !missing.ok()) return missing;
      options.vhost = request->vhost();
    }
    std::vector<cluster::Change> description;
    admin_.broker().ReadCatalog(
        [&](const cluster::Catalog& catalog) { catalog.Describe(&description); });
    WritePieces(cluster::ExportDefinitions(*cluster::StateOf(description), options), writer);
    return grpc::Status::OK;
  }

  grpc::Status ImportDefinitions(ServerContext* call, grpc::ServerReader<api::Piece>* reader,
                                 api::Imported* reply) override {
    api::Piece whole;
    if (grpc::Status read = ReadDefinitions(admin_, *call, reader, &whole); !read.ok()) return read;
    const auto left_out = admin_.broker().ImportDefinitions(
        "definitions", whole.text(), whole.vhost(), "", admin_.calls().AuditorOf(*call).get());
    if (left_out.ok()) {
      AddTexts(*left_out, reply->mutable_left_out());
      admin_.AwaitPolicies(*call, "");
    }
    return admin_.Done(*call, {.event = "definitions.imported_by_operator"}, left_out.status());
  }

  grpc::Status CheckDefinitions(ServerContext* call, grpc::ServerReader<api::Piece>* reader,
                                api::Imported* reply) override {
    api::Piece whole;
    if (grpc::Status read = ReadUpload(*call, reader, &whole); !read.ok()) return read;
    cluster::ImportOptions options;
    options.members = {admin_.broker().node().identity().node};
    options.default_type = admin_.broker().config().clients.default_queue_type;
    options.new_salt = [] { return cluster::Salt(); };  // The hashes are discarded.
    options.unsupported = cluster::Unsupported::kLeaveOut;
    const cluster::Import import = cluster::ParseDefinitions(whole.text(), options);
    AddTexts(import.faults, reply->mutable_faults());
    AddTexts(import.left_out, reply->mutable_left_out());
    for (const cluster::Step& step : import.batch.steps) {
      if (const auto* const put = std::get_if<cluster::PutPolicy>(&step))
        AddNotes(put->policy, reply);
    }
    if (!import.faults.empty()) return grpc::Status::OK;
    const absl::Status tried = operations::PreviewPolicies(admin_.context(), whole.text(), reply);
    if (!tried.ok()) reply->add_faults(std::string(tried.message()));
    return grpc::Status::OK;
  }

 private:
  void AddNotes(const cluster::Policy& policy, api::Imported* reply) const {
    for (const std::string& text : operations::NotesOnPolicy(admin_.context(), policy)) {
      api::Imported::Note& note = *reply->add_notes();
      note.set_vhost(policy.vhost);
      note.set_policy(policy.name);
      note.set_text(text);
    }
  }

  const AdminContext& admin_;
};

}  // namespace

grpc::Status ReadDefinitions(const AdminContext& admin, const ServerContext& call,
                             grpc::ServerReader<api::Piece>* reader, api::Piece* whole) {
  if (grpc::Status read = ReadUpload(call, reader, whole); !read.ok()) return read;
  if (whole->pause_links()) whole->set_text(cluster::WithLinksPaused(whole->text()));
  // Like RabbitMQ, ignores the virtual host for definitions of a whole cluster.
  if (!whole->vhost().empty() && !AreOfOneVhost(whole->text())) whole->clear_vhost();
  return whole->vhost().empty() ? grpc::Status::OK : admin.FindVhost(whole->vhost());
}

std::unique_ptr<grpc::Service> MakeDefinitionsAdmin(const AdminContext* admin) {
  return std::make_unique<DefinitionsAdmin>(admin);
}

}  // namespace warren::server
