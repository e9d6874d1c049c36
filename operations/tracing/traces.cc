// The answers about this node's traces and their files.
#include "base/plugins.h"
#include "operations/context/answers.h"
#include "operations/tracing/tracers.h"

namespace warren::operations {

absl::Status ReportTraces(const Context& context, const Question& question, Report* report) {
  for (const Tracers::Running& trace : context.tracers.List()) {
    const TraceSettings& settings = trace.settings;
    if (question.has_vhost() && settings.vhost != question.vhost()) continue;
    if (!question.name().empty() && settings.name != question.name()) continue;
    reports::Trace& row = *report->add_traces();
    row.set_vhost(settings.vhost);
    row.set_name(settings.name);
    row.set_format(std::string(TraceFormatName(settings.format)));
    row.set_pattern(settings.pattern);
    if (settings.payload_bytes_max) row.set_max_payload_bytes(*settings.payload_bytes_max);
    row.set_named_user(settings.username);
    row.set_node(context.name());
    row.set_queue(trace.queue);
  }
  return absl::OkStatus();
}

absl::Status StartTrace(const Context& context, const Question& question, Report* report) {
  const reports::Trace& trace = question.trace();
  TraceSettings settings{.vhost = trace.vhost(),
                         .name = trace.name(),
                         .format = FindTraceFormat(trace.format()).value_or(TraceFormat::kText),
                         .pattern = trace.pattern(),
                         .payload_bytes_max = std::nullopt,
                         .username = trace.named_user()};
  if (trace.has_max_payload_bytes()) settings.payload_bytes_max = trace.max_payload_bytes();
  AddOutcome(context.host.IsPluginEnabled(base::kTracingPlugin)
                 ? context.tracers.Start(settings, trace.user())
                 : absl::FailedPreconditionError("rabbitmq_tracing is disabled on that node"),
             report);
  return absl::OkStatus();
}

absl::Status StopTrace(const Context& context, const Question& question, Report* report) {
  if (context.tracers.Stop(question.vhost(), question.name())) report->add_outcomes();
  return absl::OkStatus();
}

absl::Status ReportTraceFiles(const Context& context, const Question&, Report* report) {
  for (const TraceFolder::File& file : context.tracers.folder().List()) {
    reports::TraceFile& row = *report->add_files();
    row.set_name(file.name);
    row.set_size(file.bytes);
    row.set_node(context.name());
  }
  return absl::OkStatus();
}

absl::Status ReadTraceFile(const Context& context, const Question& question, Report* report) {
  absl::StatusOr<std::string> content = context.tracers.folder().Read(question.name());
  if (content.ok()) report->add_files()->set_content(*std::move(content));
  return absl::OkStatus();
}

absl::Status DeleteTraceFile(const Context& context, const Question& question, Report* report) {
  if (context.tracers.folder().Delete(question.name()).ok()) report->add_outcomes();
  return absl::OkStatus();
}

}  // namespace warren::operations
