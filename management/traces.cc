// Routes for traces, which write copies of messages to files, and for these files.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

#include "base/text.h"
#include "management/body.h"
#include "management/cluster_reports.h"
#include "management/list.h"
#include "management/login.h"
#include "management/numbers.h"
#include "management/queue_rows.h"
#include "management/route.h"

namespace warren::management {
namespace {

using net::HttpResponse;

// Returns the request's arguments as parameters of a report.
json::object DetailsOf(const Request& request) {
  json::object details;
  for (const auto& [name, value] : request.arguments) details[name] = Text(value);
  return details;
}

// Replaces the node's name by its full name. Returns a response if the node is not a member.
std::optional<HttpResponse> CheckNode(const Context& context, json::object* details) {
  if (!details->contains("node")) return std::nullopt;
  const broker::MemberList nodes = context.Nodes();
  const broker::MemberList::Node* const node = nodes.Find(TextAt(*details, "node"));
  if (node == nullptr) {
    return BadRequest(absl::StrCat("Node ", TextAt(*details, "node"), " is not a cluster member"));
  }
  (*details)["node"] = Text(node->name);
  return std::nullopt;
}

// ---- Traces -------------------------------------------------------------------------------------

// Returns the cluster's traces with the vhost and name in `details`. Without these, returns all.
std::vector<json::object> Traces(const Context& context, json::object details) {
  const std::string vhost = TextAt(details, "vhost");
  const std::string name = TextAt(details, "name");
  std::vector<json::object> traces;
  ClusterReport report = Collect(context, {.report = kTracesReport, .details = std::move(details)});
  for (json::value& row : report.rows) {
    json::object& trace = row.get_object();
    const bool is_wanted = (vhost.empty() || TextAt(trace, "vhost") == vhost) &&
                           (name.empty() || TextAt(trace, "name") == name);
    if (is_wanted) traces.push_back(std::move(trace));
  }
  return traces;
}

// Replaces the name of each trace's queue by a description of the queue.
void PutQueues(const Context& context, const Request& request, std::vector<json::object>* traces) {
  if (traces->empty()) return;
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const QueueRows rows(context, request);
  for (json::object& trace : *traces) {
    const broker::VhostView* const vhost = topology->FindVhost(TextAt(trace, "vhost"));
    const broker::QueuePointer* const queue =
        vhost == nullptr ? nullptr : vhost->FindQueue(TextAt(trace, "queue"));
    trace.erase("queue");
    if (queue != nullptr) trace["queue"] = rows.Make(**queue, Columns());
  }
}

HttpResponse ListTraces(const Context& context, const Request& request) {
  json::object details = DetailsOf(request);
  if (auto refusal = CheckNode(context, &details)) return *std::move(refusal);
  std::vector<json::object> traces = Traces(context, std::move(details));
  PutQueues(context, request, &traces);
  return AnswerList(request, RowsOf(std::move(traces)));
}

HttpResponse GetTrace(const Context& context, const Request& request) {
  json::object details = DetailsOf(request);
  if (auto refusal = CheckNode(context, &details)) return *std::move(refusal);
  std::vector<json::object> traces = Traces(context, std::move(details));
  PutQueues(context, request, &traces);
  return traces.empty() ? NotFound() : AnswerObject(request, traces.front());
}

// Returns whether RabbitMQ accepts the name for a trace. TraceFolder can store any name.
bool IsValidName(const std::string& name) {
  if (name.empty() || name.size() > TraceFolder::kNameBytesMax || name[0] == '/') return false;
  for (const absl::string_view part : absl::StrSplit(name, '/')) {
    if (part == "..") return false;
  }
  return std::none_of(name.begin(), name.end(),
                      [](unsigned char c) { return c == '\\' || absl::ascii_iscntrl(c); });
}

// Returns the user whose permissions the trace has: the caller, unless the request contains
// credentials.
std::optional<broker::Login> TracingUser(const Context& context, const Request& request,
                                         const std::string& name, const std::string& password) {
  if (name.empty()) return request.caller;
  broker::Login login =
      context.logins.Check({.username = name, .password = base::Secret(password)}, request.peer);
  if (login.user.empty()) return std::nullopt;
  return login;
}

// Enables or disables tracing in a vhost. The broker only copies messages while tracing is enabled.
absl::Status SetTracing(const Context& context, const std::string& vhost, bool is_traced) {
  cluster::PutVhost put;
  put.name = vhost;
  put.tracing = is_traced;
  put.must_exist = true;
  return context.broker.Submit(std::move(put));
}

HttpResponse PutTrace(const Context& context, const Request& request) {
  json::object details = DetailsOf(request);
  if (auto refusal = CheckNode(context, &details)) return *std::move(refusal);
  Body body(request.http.body);
  const std::string format = body.RequireText("format");
  details["format"] = Text(format);
  details["pattern"] = Text(body.RequireText("pattern"));
  const std::string username = body.TextOr("tracer_connection_username", "");
  const std::string password = body.TextOr("tracer_connection_password", "");
  if (!username.empty()) details["tracer_connection_username"] = Text(username);
  if (body.Has("max_payload_bytes")) {
    const int64_t bytes = body.RequireNumber("max_payload_bytes");
    if (bytes < 0) body.Fail(Text("max_payload_bytes must not be negative"));
    details["max_payload_bytes"] = bytes;
  }
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  if (!FindTraceFormat(format)) return BadRequest("format must be json or text");
  if (!IsValidName(request.Argument("name")))
    return BadRequest("the name of a trace must be a valid file name");
  const std::optional<broker::Login> user = TracingUser(context, request, username, password);
  if (!user) return BadRequest("tracer_connection_username or tracer_connection_password is wrong");
  details["user"] = Text(user->user);
  if (!Traces(context, {{"vhost", details["vhost"]}, {"name", details["name"]}}).empty()) {
    return BadRequest("a trace with this name already exists in the virtual host");
  }
  if (!details.contains("node")) details["node"] = Text(context.host.facts().name);
  const ClusterReport report = Collect(context, {.report = kStartTraceReport, .details = details});
  if (report.rows.empty()) return BadRequest("the node did not answer in time");
  const std::string error = TextAt(report.rows.front().get_object(), "error");
  if (!error.empty()) return BadRequest(WithoutCode(error));
  const absl::Status traced = SetTracing(context, request.Argument("vhost"), true);
  return traced.ok() ? Empty(201) : Refused(traced);
}

HttpResponse DeleteTrace(const Context& context, const Request& request) {
  json::object details = DetailsOf(request);
  if (auto refusal = CheckNode(context, &details)) return *std::move(refusal);
  if (Collect(context, {.report = kStopTraceReport, .details = details}).rows.empty()) {
    return NotFound();
  }
  const std::string& vhost = request.Argument("vhost");
  if (!Traces(context, {{"vhost", Text(vhost)}}).empty()) return Empty(204);
  const absl::Status ended = SetTracing(context, vhost, false);
  return ended.ok() ? Empty(204) : Refused(ended);
}

// ---- Files --------------------------------------------------------------------------------------

HttpResponse ListTraceFiles(const Context& context, const Request& request) {
  json::object details = DetailsOf(request);
  if (auto refusal = CheckNode(context, &details)) return *std::move(refusal);
  ClusterReport report =
      Collect(context, {.report = kTraceFilesReport, .details = std::move(details)});
  std::vector<json::object> rows;
  for (json::value& row : report.rows) rows.push_back(std::move(row.get_object()));
  return AnswerList(request, RowsOf(std::move(rows)));
}

// Applies a header such as "bytes=0-99", "bytes=100-" or "bytes=-100". Ignores all other headers,
// such as those with several ranges. HTTP permits this.
void ApplyRange(std::string_view range, HttpResponse* response) {
  absl::string_view text = base::Text(range);
  if (!absl::ConsumePrefix(&text, "bytes=")) return;
  const std::vector<std::string> ends = absl::StrSplit(text, '-');
  if (ends.size() != 2 || (ends[0].empty() && ends[1].empty())) return;
  const uint64_t size = response->body.size();
  uint64_t first = 0;
  uint64_t last = size - 1;
  if (!ends[0].empty() && !absl::SimpleAtoi(ends[0], &first)) return;
  if (!ends[1].empty() && !absl::SimpleAtoi(ends[1], &last)) return;
  if (ends[0].empty()) {  // The last bytes of the file.
    first = size - std::min(size, last);
    last = size - 1;
  }
  if (size == 0 || first >= size || last < first) {
    response->status = 416;
    response->body.clear();
    response->headers.Add("content-range", absl::StrCat("bytes */", size));
    return;
  }
  last = std::min(last, size - 1);
  response->status = 206;
  response->body = response->body.substr(first, last - first + 1);
  response->headers.Add("content-range", absl::StrCat("bytes ", first, "-", last, "/", size));
}

HttpResponse GetTraceFile(const Context& context, const Request& request) {
  json::object details = DetailsOf(request);
  if (auto refusal = CheckNode(context, &details)) return *std::move(refusal);
  const ClusterReport report =
      Collect(context, {.report = kReadTraceFileReport, .details = std::move(details)});
  HttpResponse response;
  const bool is_there =
      !report.rows.empty() &&
      absl::Base64Unescape(TextAt(report.rows.front().get_object(), "content"), &response.body);
  if (!is_there) return NotFound();
  response.headers.Add("content-type", "text/plain; charset=utf-8");
  response.headers.Add("accept-ranges", "bytes");
  ApplyRange(request.http.headers.Get("range"), &response);
  return response;
}

HttpResponse DeleteTraceFileOf(const Context& context, const Request& request) {
  json::object details = DetailsOf(request);
  if (auto refusal = CheckNode(context, &details)) return *std::move(refusal);
  const ClusterReport report =
      Collect(context, {.report = kDeleteTraceFileReport, .details = std::move(details)});
  return report.rows.empty() ? NotFound() : Empty(204);
}

}  // namespace

// Paths with a node come first, because a vhost could have the name "node".
void AddTraceRoutes(Routes* routes) {
  constexpr Access kAdministrator = Access::kAdministrator;
  routes->insert(
      routes->end(),
      {{"GET", "/api/traces", kAdministrator, ListTraces, "Traces of all nodes"},
       {"GET", "/api/traces/node/{node}", kAdministrator, ListTraces, "Traces of a node"},
       {"GET", "/api/traces/node/{node}/{vhost}", kAdministrator, ListTraces,
        "Traces of a virtual host on a node"},
       {"GET", "/api/traces/node/{node}/{vhost}/{name}", kAdministrator, GetTrace,
        "One trace on a node"},
       {"PUT", "/api/traces/node/{node}/{vhost}/{name}", kAdministrator, PutTrace,
        "Starts a trace on a node"},
       {"DELETE", "/api/traces/node/{node}/{vhost}/{name}", kAdministrator, DeleteTrace,
        "Ends a trace on a node"},
       {"GET", "/api/traces/{vhost}", kAdministrator, ListTraces, "Traces of a virtual host"},
       {"GET", "/api/traces/{vhost}/{name}", kAdministrator, GetTrace, "One trace"},
       {"PUT", "/api/traces/{vhost}/{name}", kAdministrator, PutTrace,
        "Starts a trace, which writes copies of messages to the file NAME.log: format (json or "
        "text), pattern, max_payload_bytes"},
       {"DELETE", "/api/traces/{vhost}/{name}", kAdministrator, DeleteTrace,
        "Ends a trace; its file remains"},
       {"GET", "/api/trace-files", kAdministrator, ListTraceFiles, "Trace files of all nodes"},
       {"GET", "/api/trace-files/node/{node}", kAdministrator, ListTraceFiles,
        "Trace files of a node"},
       {"GET", "/api/trace-files/node/{node}/{name}", kAdministrator, GetTraceFile,
        "Content of a trace file on a node", "text/plain"},
       {"DELETE", "/api/trace-files/node/{node}/{name}", kAdministrator, DeleteTraceFileOf,
        "Deletes a trace file on a node"},
       {"GET", "/api/trace-files/{name}", kAdministrator, GetTraceFile, "Content of a trace file",
        "text/plain"},
       {"DELETE", "/api/trace-files/{name}", kAdministrator, DeleteTraceFileOf,
        "Deletes a trace file"}});
}

}  // namespace warren::management
