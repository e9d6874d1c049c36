// Functions for commands that only call the admin API.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "base/status_macros.h"
#include "cli/call.h"
#include "cli/command.h"

namespace warren::cli {

// Sets fields of a request that Call::Fill() cannot set.
template <typename Request>
using Edit = std::type_identity_t<std::function<void(const Call&, Request*)>>;

// Returns whether a list contains the row.
template <typename Row>
using Filter = std::type_identity_t<std::function<bool(const Call&, const Row&)>>;

template <typename Stub, typename Request, typename Reply>
using UnaryMethod = grpc::Status (Stub::*)(grpc::ClientContext*, const Request&, Reply*);

// Returns a command that changes something and prints Command::done.
template <typename Stub, typename Request, typename Reply>
Command Changes(Command command, UnaryMethod<Stub, Request, Reply> method,
                Edit<Request> edit = nullptr) {
  command.run = [method, edit = std::move(edit)](Call& call) -> absl::Status {
    Request request;
    WARREN_RETURN_IF_ERROR(call.Fill(&request));
    if (edit) edit(call, &request);
    Reply reply;
    WARREN_RETURN_IF_ERROR(call.node().Ask(method, request, &reply));
    call.PrintResult(reply);
    return absl::OkStatus();
  };
  return command;
}

// Returns a command that shows one object.
template <typename Stub, typename Request, typename Reply>
Command Shows(Command command, UnaryMethod<Stub, Request, Reply> method) {
  command.run = [method](Call& call) -> absl::Status {
    Request request;
    WARREN_RETURN_IF_ERROR(call.Fill(&request));
    Reply reply;
    WARREN_RETURN_IF_ERROR(call.node().Ask(method, request, &reply));
    call.output().Show(reply);
    return absl::OkStatus();
  };
  return command;
}

// Returns a command that lists rows with selectable columns.
template <typename Stub, typename Request, typename Row>
Command Lists(Command command,
              std::unique_ptr<grpc::ClientReader<Row>> (Stub::*method)(grpc::ClientContext*,
                                                                       const Request&),
              Edit<Request> edit = nullptr, Filter<Row> is_shown = nullptr) {
  command.row = Row::descriptor();
  command.run = [method, edit = std::move(edit),
                 is_shown = std::move(is_shown)](Call& call) -> absl::Status {
    Request request;
    WARREN_RETURN_IF_ERROR(call.Fill(&request));
    if (edit) edit(call, &request);
    // Connect first, so that after an error nothing is printed.
    WARREN_RETURN_IF_ERROR(call.node().Connect());
    bool has_begun = false;
    const auto begin = [&] {
      if (std::exchange(has_begun, true)) return;
      call.output().BeginRows(ColumnsOf(call.command(), call.line().columns));
    };
    WARREN_RETURN_IF_ERROR(call.node().Read(method, request, [&](const Row& row) {
      begin();
      if (!is_shown || is_shown(call, row)) call.output().AddRow(row);
    }));
    // Rows that the filter hides count, too.
    const std::string_view if_none = has_begun ? "" : call.command().if_none;
    begin();
    call.output().EndRows(if_none);
    return absl::OkStatus();
  };
  return command;
}

// Prints the limits of one virtual host or user as a JSON object, like RabbitMQ.
template <typename Stub, typename Request, typename Row>
absl::Status ShowLimits(
    Call& call,
    std::unique_ptr<grpc::ClientReader<Row>> (Stub::*method)(grpc::ClientContext*, const Request&),
    const Request& request) {
  std::string limits = "{}";
  WARREN_RETURN_IF_ERROR(call.node().Read(
      method, request, [&limits](const Row& row) { limits = row.limits().text(); }));
  call.output().Write(limits + "\n");
  return absl::OkStatus();
}

}  // namespace warren::cli
