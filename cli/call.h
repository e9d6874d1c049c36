// Call: a command that is being executed.
#pragma once

#include <google/protobuf/message.h>

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/secret.h"
#include "cli/connection/node.h"
#include "cli/line.h"
#include "cli/output.h"

namespace warren::cli {

// Borrows all objects.
//
// Thread safety: a plain value.
class Call {
 public:
  Call(const Line& line, std::span<const CommandGroup> table, Node* node, Output* output)
      : line_(line), table_(table), node_(*node), output_(*output) {}

  // Returns the value of an argument or option, such as "user" or "apply-to".
  std::string Get(std::string_view name, std::string_view otherwise = "") const {
    return line_.Get(name, otherwise);
  }
  bool Has(std::string_view name) const { return line_.Has(name); }
  std::string vhost() const { return Get("vhost", "/"); }
  // Requires: ReadPassword() has succeeded.
  const base::Secret& password() const { return password_; }
  // Reads the argument "password", or a line of standard input. Returns INVALID_ARGUMENT if that
  // line is empty. An empty argument is allowed: the user then has no password.
  absl::Status ReadPassword();

  // Returns the names of all virtual hosts.
  absl::StatusOr<std::vector<std::string>> ReadVhosts() const;

  // Sets each field of the request to the argument or option with its name; "apply-to" sets
  // apply_to. Also fills nested messages. The default of `vhost` is "/", unless the field is
  // optional. Returns INVALID_ARGUMENT if the text for a number or a flag is not valid.
  absl::Status Fill(google::protobuf::Message* request) const;

  // Prints Command::done, with "{name}" replaced by arguments and fields of `reply`.
  void PrintResult(const google::protobuf::Message& reply) const;

  // The exit code of a command that succeeds, and whose result is a judgement.
  int exit_code() const { return exit_code_; }
  void set_exit_code(int code) { exit_code_ = code; }

  const Line& line() const { return line_; }
  const Command& command() const { return *line_.command; }
  std::span<const CommandGroup> table() const { return table_; }
  Node& node() const { return node_; }
  Output& output() const { return output_; }

 private:
  using Field = google::protobuf::FieldDescriptor;
  absl::Status FillMessage(const std::string& name, const Field& field,
                           google::protobuf::Message* request) const;
  absl::Status FillValue(const std::string& name, const Field& field,
                         google::protobuf::Message* request) const;

  const Line& line_;
  const std::span<const CommandGroup> table_;
  Node& node_;
  Output& output_;
  base::Secret password_;
  int exit_code_ = 0;
};

}  // namespace warren::cli
