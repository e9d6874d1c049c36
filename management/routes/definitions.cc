// Routes for definitions: users, vhosts, queues and so on in one JSON document.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/crc32c.h"
#include "base/rabbitmq_version.h"
#include "base/text/text.h"
#include "cluster/catalog/state_of.h"
#include "cluster/definitions/export.h"
#include "cluster/definitions/paused_links.h"
#include "cluster/parameters/json_text.h"
#include "management/http/reply.h"
#include "management/json/preview_json.h"
#include "management/route.h"
#include "operations/definitions/preview.h"

namespace warren::management {
namespace {

using net::HttpResponse;

HttpResponse Export(const Context& context, const Request& request,
                    std::optional<std::string> vhost) {
  const cluster::ExportOptions options{.vhost = std::move(vhost),
                                       .hashes = cluster::PasswordHashes::kWrite,
                                       .rabbit_version = base::kRabbitMqVersion,
                                       .product_version = context.host.facts().version,
                                       .cluster_name = context.ClusterName()};
  std::vector<cluster::Change> description;
  context.broker.ReadCatalog(
      [&](const cluster::Catalog& catalog) { catalog.Describe(&description); });
  std::string text = cluster::ExportDefinitions(*cluster::StateOf(description), options);
  const std::string tag = absl::StrCat("\"", absl::Hex(base::Crc32c(text)), "-", text.size(), "\"");
  const bool is_known =
      absl::StrContains(base::Text(request.http.headers.Get("if-none-match")), tag);
  HttpResponse response = is_known ? Empty(304) : JsonText(200, std::move(text));
  response.headers.Add("etag", tag);
  // Removes characters that are not safe in a header.
  std::string file = request.query.Get("download");
  std::erase_if(file, [](unsigned char c) {
    return !absl::ascii_isalnum(c) && c != '.' && c != '-' && c != '_';
  });
  if (!file.empty()) {
    response.headers.Add("content-disposition", absl::StrCat("attachment; filename=", file));
  }
  return response;
}

HttpResponse GetDefinitions(const Context& context, const Request& request) {
  return Export(context, request, std::nullopt);
}

HttpResponse GetVhostDefinitions(const Context& context, const Request& request) {
  const std::string& vhost = request.Argument("vhost");
  if (context.broker.topology()->FindVhost(vhost) == nullptr) return BadRequest("vhost_not_found");
  return Export(context, request, vhost);
}

// Returns the file that a browser uploaded with a form, or the whole body.
std::string_view UploadedFile(const net::HttpRequest& request) {
  const std::string_view type = request.headers.Get("content-type");
  const std::string_view body = request.body;
  if (!absl::StartsWithIgnoreCase(base::Text(type), "multipart/form-data")) return body;
  const size_t begin = body.find("\r\n\r\n");
  const std::string_view boundary = body.substr(0, body.find("\r\n"));
  if (begin == std::string_view::npos || !boundary.starts_with("--")) return body;
  const std::string_view content = body.substr(begin + 4);
  return content.substr(0, content.find(absl::StrCat("\r\n", base::Text(boundary))));
}

// Imports all definitions, or none if one is invalid.
HttpResponse Import(const Context& context, const Request& request, const std::string& vhost) {
  const std::string_view text = UploadedFile(request.http);
  std::string definitions(text.empty() ? "{}" : text);
  if (request.query.IsTrue("pause_links")) definitions = cluster::WithLinksPaused(definitions);
  const auto refuse = [&definitions](const absl::Status& why) {
    const bool is_object = cluster::ParseStoredJson(definitions).is_object();
    return is_object ? Refused(why) : BadRequest("failed_to_parse_json");
  };
  // This user gets permissions in new vhosts, so it must not be an internal namesake.
  const std::string user = request.caller.principal->identity().NameInCatalog();
  if (request.is_dry_run) {
    const absl::StatusOr<api::Preview> preview =
        operations::PreviewImport(context, "definitions", definitions, vhost, user);
    return preview.ok() ? AnswerPreview(*preview) : refuse(preview.status());
  }
  const auto left_out =
      context.broker.ImportDefinitions("definitions", definitions, vhost, user, context.auditor);
  if (!left_out.ok()) return refuse(left_out.status());
  if (left_out->empty()) return context.AwaitPolicies("", Empty(204));
  json::array skipped;
  for (const cluster::DefinitionFault& each : *left_out) {
    skipped.push_back(json::object{{"object", Text(each.path)}, {"reason", Text(each.what)}});
  }
  return context.AwaitPolicies(
      "", Json(200, json::value(json::object{{"skipped", std::move(skipped)}})));
}

HttpResponse PostDefinitions(const Context& context, const Request& request) {
  return Import(context, request, "");
}

HttpResponse PostVhostDefinitions(const Context& context, const Request& request) {
  const std::string& vhost = request.Argument("vhost");
  if (context.broker.topology()->FindVhost(vhost) == nullptr) return NotFound("vhost_not_found");
  return Import(context, request, vhost);
}

}  // namespace

void AddDefinitionRoutes(Routes* routes) {
  constexpr Access kAdministrator = Access::kAdministrator;
  routes->insert(
      routes->end(),
      {{"GET", "/api/definitions", kAdministrator, GetDefinitions,
        "Definitions of the cluster, including users with their password hashes"},
       WithDryRun({"POST", "/api/definitions", kAdministrator, PostDefinitions,
                   "Imports definitions. If one is invalid, nothing is changed. If unsupported "
                   "objects are "
                   "skipped, the status is 200 and `skipped` lists them. With `?pause_links=true`, "
                   "shovels and upstreams are imported as paused"}),
       {"GET", "/api/all-configuration", kAdministrator, GetDefinitions,
        "Same as GET /api/definitions"},
       WithDryRun({"POST", "/api/all-configuration", kAdministrator, PostDefinitions,
                   "Same as POST /api/definitions"}),
       {"GET", "/api/definitions/{vhost?}", kAdministrator, GetVhostDefinitions,
        "Definitions of a virtual host"},
       WithDryRun(
           {"POST", "/api/definitions/{vhost?}", kAdministrator, PostVhostDefinitions,
            "Imports definitions into a virtual host. If one is invalid, nothing is changed"})});
}

}  // namespace warren::management
