// Routes for traces, which write copies of messages to files, and for these files.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

#include "base/status_macros.h"
#include "base/text/text.h"
#include "management/http/body.h"
#include "management/json/queue_rows.h"
#include "management/list.h"
#include "management/login.h"
#include "management/route.h"
#include "operations/clients/access.h"
#include "operations/tracing/tracers.h"

namespace warren::management {
namespace {

using net::HttpResponse;

// Adds the arguments of the path to a question. Returns a response if the node is not a member.
std::optional<HttpResponse> ReadPath(const Context& context, const Request& request,
                                     Question::Topic topic, Question* question) {
  question->set_topic(topic);
  const broker::MemberList nodes = context.Nodes();
  for (const auto& [name, value] : request.arguments) {
    if (name == "vhost") question->set_vhost(value);
    if (name == "name") question->set_name(value);
    if (name != "node") continue;
    if (nodes.Find(value) == nullptr)
      return BadRequest(absl::StrCat("Node ", value, " is not a cluster member"));
    question->set_node(nodes.Find(value)->name);
  }
  return std::nullopt;
}

// ---- Traces -------------------------------------------------------------------------------------

// `name` empty: any. Returns UNAVAILABLE if only a silent node may have such a trace.
absl::StatusOr<bool> HasTrace(const Context& context, const std::string& vhost,
                              const std::string& name) {
  Question question;
  question.set_topic(Question::TRACES);
  question.set_vhost(vhost);
  question.set_name(name);
  const operations::ClusterReport report = context.AskAll(question);
  if (!report.all.traces().empty()) return true;
  WARREN_RETURN_IF_ERROR(
      report.missing.Check(Absence::kSilent, "the traces of some nodes are unknown"));
  return false;
}

HttpResponse ListTraces(const Context& context, const Request& request) {
  Question question;
  if (auto refusal = ReadPath(context, request, Question::TRACES, &question))
    return *std::move(refusal);
  const operations::ClusterReport report = context.AskAll(question);
  const QueueRows queues(context, request);
  std::vector<json::object> rows;
  for (const reports::Trace& trace : report.all.traces()) {
    json::object row{{"name", Text(trace.name())},
                     {"vhost", Text(trace.vhost())},
                     {"format", Text(trace.format())},
                     {"pattern", Text(trace.pattern())},
                     {"node", Text(trace.node())}};
    if (trace.has_max_payload_bytes()) row["max_payload_bytes"] = trace.max_payload_bytes();
    if (!trace.named_user().empty()) row["tracer_connection_username"] = Text(trace.named_user());
    broker::QueuePointer queue;
    if (context.FindQueue(trace.vhost(), trace.queue(), &queue).ok())
      row["queue"] = queues.Make(*queue, Columns());
    rows.push_back(std::move(row));
  }
  if (question.name().empty()) return AnswerList(request, RowsOf(std::move(rows)));
  return rows.empty() ? NotFound() : AnswerObject(request, rows.front());
}

// Returns whether RabbitMQ accepts the name for a trace. TraceFolder can store any name.
bool IsValidName(const std::string& name) {
  if (name.empty() || name.size() > operations::TraceFolder::kNameBytesMax || name[0] == '/')
    return false;
  for (const absl::string_view part : absl::StrSplit(name, '/')) {
    if (part == "..") return false;
  }
  return std::none_of(name.begin(), name.end(),
                      [](unsigned char c) { return c == '\\' || absl::ascii_iscntrl(c); });
}

// Returns the user whose permissions the trace has: the caller, unless the request contains
// credentials.
std::optional<Caller> TracingUser(const Context& context, const Request& request,
                                  const std::string& name, const std::string& password) {
  if (name.empty()) return request.caller;
  Caller login =
      context.logins.Check({.username = name, .password = base::Secret(password)}, request.peer);
  if (login.principal == nullptr) return std::nullopt;
  return login;
}

// Enables or disables tracing in a vhost. The broker only copies messages while tracing is enabled.
absl::Status SetTracing(const Context& context, const std::string& vhost, bool is_traced) {
  cluster::PutVhost put;
  put.name = vhost;
  put.tracing = is_traced;
  put.must_exist = true;
  return context.Submit(std::move(put));
}

HttpResponse PutTrace(const Context& context, const Request& request) {
  Question question;
  if (auto refusal = ReadPath(context, request, Question::START_TRACE, &question))
    return *std::move(refusal);
  Body body(request.http.body);
  reports::Trace& trace = *question.mutable_trace();
  trace.set_vhost(question.vhost());
  trace.set_name(question.name());
  const std::string format = body.RequireText("format");
  trace.set_pattern(body.RequireText("pattern"));
  trace.set_named_user(body.TextOr("tracer_connection_username", ""));
  const std::string password = body.TextOr("tracer_connection_password", "");
  if (body.Has("max_payload_bytes")) {
    const int64_t bytes = body.RequireNumber("max_payload_bytes");
    if (bytes < 0) body.Fail(Text("max_payload_bytes must not be negative"));
    trace.set_max_payload_bytes(static_cast<uint64_t>(bytes));
  }
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  if (!operations::FindTraceFormat(format)) return BadRequest("format must be json or text");
  trace.set_format(format);
  if (!IsValidName(trace.name()))
    return BadRequest("the name of a trace must be a valid file name");
  const std::optional<Caller> user = TracingUser(context, request, trace.named_user(), password);
  if (!user) return BadRequest("tracer_connection_username or tracer_connection_password is wrong");
  const absl::StatusOr<std::string> owner = operations::OwnerFor(context, *user->principal);
  if (!owner.ok()) return Refused(owner.status());
  trace.set_user(*owner);
  const absl::StatusOr<bool> exists = HasTrace(context, trace.vhost(), trace.name());
  if (!exists.ok()) return Refused(exists.status());
  if (*exists) return BadRequest("a trace with this name already exists in the virtual host");
  if (question.node().empty()) question.set_node(context.name());
  const reports::Report report = context.AskAll(question).all;
  if (report.outcomes().empty())
    return Refused(absl::UnavailableError("the node did not answer in time"));
  if (report.outcomes(0).code() != 0) return BadRequest(WithoutCode(report.outcomes(0).error()));
  const absl::Status traced = SetTracing(context, request.Argument("vhost"), true);
  return traced.ok() ? Empty(201) : Refused(traced);
}

HttpResponse DeleteTrace(const Context& context, const Request& request) {
  Question question;
  if (auto refusal = ReadPath(context, request, Question::STOP_TRACE, &question))
    return *std::move(refusal);
  if (context.AskAll(question).all.outcomes().empty()) {
    return NotFound();
  }
  const std::string& vhost = request.Argument("vhost");
  if (HasTrace(context, vhost, "").value_or(true)) return Empty(204);
  const absl::Status ended = SetTracing(context, vhost, false);
  return ended.ok() ? Empty(204) : Refused(ended);
}

// ---- Files --------------------------------------------------------------------------------------

HttpResponse ListTraceFiles(const Context& context, const Request& request) {
  Question question;
  if (auto refusal = ReadPath(context, request, Question::TRACE_FILES, &question))
    return *std::move(refusal);
  const operations::ClusterReport report = context.AskAll(question);
  std::vector<json::object> rows;
  for (const reports::TraceFile& file : report.all.files())
    rows.push_back(
        {{"name", Text(file.name())}, {"size", file.size()}, {"node", Text(file.node())}});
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
  Question question;
  if (auto refusal = ReadPath(context, request, Question::READ_TRACE_FILE, &question))
    return *std::move(refusal);
  const operations::ClusterReport report = context.AskAll(question);
  HttpResponse response;
  if (report.all.files().empty()) return NotFound();
  response.body = report.all.files(0).content();
  response.headers.Add("content-type", "text/plain; charset=utf-8");
  response.headers.Add("accept-ranges", "bytes");
  ApplyRange(request.http.headers.Get("range"), &response);
  return response;
}

HttpResponse DeleteTraceFileOf(const Context& context, const Request& request) {
  Question question;
  if (auto refusal = ReadPath(context, request, Question::DELETE_TRACE_FILE, &question))
    return *std::move(refusal);
  const operations::ClusterReport report = context.AskAll(question);
  if (report.all.outcomes().empty()) return NotFound();
  const absl::Status everywhere =
      report.missing.Check(Absence::kDown, "other nodes may still have a file with this name");
  return everywhere.ok() ? Empty(204) : Refused(everywhere);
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
       {"GET", "/api/traces/node/{node}/{vhost}/{name}", kAdministrator, ListTraces,
        "One trace on a node"},
       {"PUT", "/api/traces/node/{node}/{vhost}/{name}", kAdministrator, PutTrace,
        "Starts a trace on a node"},
       {"DELETE", "/api/traces/node/{node}/{vhost}/{name}", kAdministrator, DeleteTrace,
        "Ends a trace on a node"},
       {"GET", "/api/traces/{vhost}", kAdministrator, ListTraces, "Traces of a virtual host"},
       {"GET", "/api/traces/{vhost}/{name}", kAdministrator, ListTraces, "One trace"},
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
