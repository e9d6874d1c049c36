#include "management/node_reporter.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "base/utf8.h"

namespace warren::management {

NodeReporter::NodeReporter(ReportSource source) : source_(source) {
  for (auto* const add : {AddNodeReports, AddQueueReports, AddClientReports, AddLinkReports,
                          AddTraceReports, AddEventReports, AddLogReports}) {
    add(&reports_);
  }
}

std::string NodeReporter::Encode(const ReportRequest& request) {
  return json::serialize(
      json::object{{"report", Text(request.report)}, {"details", request.details}});
}

std::string NodeReporter::Answer(std::string_view request) const {
  boost::system::error_code error;
  const json::value value = json::parse({request.data(), request.size()}, error);
  const json::object* const object = error ? nullptr : value.if_object();
  const json::value* const report = object == nullptr ? nullptr : object->if_contains("report");
  const json::value* const details = object == nullptr ? nullptr : object->if_contains("details");
  if (report == nullptr || !report->is_string()) return "[]";
  const json::string& name = report->get_string();
  ReportRequest asked{.report = {name.data(), name.size()}};
  if (details != nullptr && details->is_object()) asked.details = details->get_object();
  return base::ToValidUtf8(json::serialize(Report(asked)));
}

json::array NodeReporter::Report(const ReportRequest& request) const {
  for (const management::Report& report : reports_) {
    if (report.name == request.report) return report.make(source_, request.details);
  }
  return {};
}

}  // namespace warren::management
