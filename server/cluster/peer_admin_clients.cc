#include "server/cluster/peer_admin_clients.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "server/cluster/peer_call.h"

namespace warren::server {

std::vector<cluster::MemberRecord> PeerAdminClients::Present() const {
  std::vector<cluster::MemberRecord> present;
  if (!settings_.IsEnabled()) return present;
  for (auto& [member, is_up] : broker_.ListMembers()) {
    if (is_up && member.node != broker_.node().identity().node) present.push_back(member);
  }
  return present;
}

std::vector<PeerAdminClients::Answer> PeerAdminClients::AskAll(const std::string& method,
                                                               const std::string& request,
                                                               absl::Duration timeout) const {
  const std::vector<cluster::MemberRecord> present = Present();
  std::vector<Answer> answers(present.size());
  std::vector<std::thread> threads;
  for (size_t i = 0; i < present.size(); ++i) {
    threads.emplace_back([&, i] { answers[i] = Ask(present[i], method, request, timeout); });
  }
  for (std::thread& thread : threads) thread.join();
  return answers;
}

Answer PeerAdminClients::Ask(const cluster::MemberRecord& member, const std::string& method,
                             const std::string& request, absl::Duration timeout) const {
  const auto is_suspected = [this, &member] {
    const std::vector<cluster::MemberRecord> present = Present();
    return std::none_of(present.begin(), present.end(),
                        [&member](const auto& each) { return each.node == member.node; });
  };
  return AskNode(
      settings_, member,
      {.method = method, .request = request, .timeout = timeout, .is_suspected = is_suspected});
}

Answer AskNode(const ClusterSettings& settings, const cluster::MemberRecord& member,
               const Question& question) {
  peer::v1::Request request;
  relay::v1::RelayedCall* const call = request.mutable_relayed();
  call->set_method(question.method);
  call->set_request(question.request);
  call->set_to(member.node.value());
  PeerReply reply =
      CallPeer(settings, {.node = member.node, .name = member.name, .address = member.address},
               question.timeout, request, question.is_suspected);
  return {.from = member, .status = std::move(reply.status), .messages = std::move(reply.messages)};
}

}  // namespace warren::server
