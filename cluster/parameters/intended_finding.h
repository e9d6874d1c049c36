// The parameter with which an operator marks a finding of `warrenctl doctor` as intended.
#pragma once

#include <string>
#include <utility>

#include "cluster/parameters/parameter_reader.h"

namespace warren::cluster {

inline constexpr char kIntendedFindingComponent[] = "intended-finding";

struct IntendedFinding {
  std::string vhost{};  // That of the parameter.
  std::string kind{};
  std::string object{};  // Its name, as in the finding.
  std::string reason{};
};

inline IntendedFinding ReadIntendedFinding(ParameterReader* reader) {
  const auto required = [reader](const char* key) {
    std::string text = reader->Name(key).value_or("");
    if (text.empty()) reader->Fail(std::string(key) + " must be a text of 1 to 255 bytes");
    return text;
  };
  // The other kinds concern the cluster's operator, whom a tenant must not silence.
  std::string kind = reader
                         ->OneOf("kind", {"discarded_messages", "unfinished_work", "aging_messages",
                                          "failing_client", "ineffective_setting", "stuck_consumer",
                                          "requeue_loop", "no_consumer", "growing_queue",
                                          "unroutable_messages", "dead_link", "lagging_link"})
                         .value_or("");
  if (kind.empty()) reader->Fail("kind must be that of a finding about an application");
  return {.kind = std::move(kind), .object = required("object"), .reason = required("reason")};
}

}  // namespace warren::cluster
