#include "chaos/cuts/connection.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

namespace warren::cut_sim {
namespace {

constexpr size_t kReadsMax = 3;
constexpr size_t kWindowBytes = 30'000;
constexpr std::array kPieceNames = {"entries", "contents", "snapshots"};

size_t BytesOf(const standby::Item& item) {
  size_t bytes = 32;
  if (const auto* const piece = std::get_if<standby::Piece>(&item)) {
    bytes += piece->state.size();
    for (const raft::Entry& entry : piece->entries) bytes += raft::AccountedBytes(entry);
  }
  return bytes;
}

std::string DescribeItem(const standby::Item& item) {
  if (const auto* const end = std::get_if<standby::RoundEnd>(&item))
    return absl::StrCat(end->is_safe ? "safe" : "unsafe", ", ", end->incomplete.size(), " named");
  if (const auto* const deletion = std::get_if<standby::Deletion>(&item))
    return absl::StrCat("queue ", deletion->queue.value(), " is deleted");
  const auto& piece = std::get<standby::Piece>(item);
  return absl::StrCat("queue ", piece.queue.value(), ": ",
                      kPieceNames.at(static_cast<size_t>(piece.kind)), " through ",
                      piece.to.through.value(), " as of ", piece.to.as_of.value());
}

}  // namespace

Connection::Connection(Run* run, ActiveSite* source, StandbySite* standby, StandbySite::Host* host)
    : run_(*run),
      source_(*source),
      standby_(*standby),
      host_(host),
      sender_({.round_timeout = absl::FromChrono(run->setup.round_timeout),
               .grace = absl::FromChrono(run->setup.round_timeout / 2),
               .planted_bug = run->setup.bug},
              host->receiver.OnConnected(), run->Now()) {
  run_.Count("connections");
  WhileOpen(run_.setup.link_delay, [this] { Poll(); });
}

void Connection::WhileOpen(Duration delay, Run::Action action) {
  run_.In(delay, [this, action = std::move(action)]() mutable {
    if (!is_open_) return;
    action();
    Pump();
  });
}

void Connection::Poll() {
  sender_.BeginPoll(run_.Now());
  WhileOpen(run_.Delay(Milliseconds(2)), [this] {
    sender_.SetQueues(source_.Catalog());
    AskNodes();
  });
}

// Each node answers at another time, or too late.
void Connection::AskNodes() {
  Duration longest{0};
  for (uint64_t number = 1; number <= run_.setup.nodes; ++number) {
    if (run_.has_faults && run_.rng.OneIn(30)) continue;
    const Duration delay = run_.Delay(Milliseconds(5));
    longest = std::max(longest, delay);
    WhileOpen(delay, [this, node = NodeId(number)] {
      if (auto report = source_.Report(node, &cursors_[node])) reports_.push_back(*report);
    });
  }
  WhileOpen(longest + Duration(1), [this] {
    sender_.EndPoll(std::exchange(reports_, {}));
    WhileOpen(run_.setup.poll_interval, [this] { Poll(); });
  });
}

void Connection::Pump() {
  if (!is_open_) return;
  for (standby::Item& item : sender_.TakeItems()) Send(std::move(item));
  for (; reads_ < kReadsMax && unstored_bytes_ < kWindowBytes; ++reads_) {
    const std::optional<standby::ReadRequest> request = sender_.NextRead();
    if (!request) return;
    WhileOpen(run_.Delay(run_.setup.read_time), [this, request] {
      std::optional<standby::Piece> read = source_.Read(*request);
      WhileOpen(run_.Delay(Milliseconds(2)),
                [this, id = request->queue, piece = std::move(read)]() mutable {
                  --reads_;
                  sender_.OnRead(id, std::move(piece));
                });
    });
  }
}

void Connection::Send(standby::Item item) {
  run_.timeline.Trace([&] { return "sends: " + DescribeItem(item); });
  if (std::holds_alternative<standby::Piece>(item) && standby_.IsCurrent(*host_))
    run_.Count(kPieceNames.at(static_cast<size_t>(std::get<standby::Piece>(item).kind)));
  const size_t bytes = BytesOf(item);
  unstored_bytes_ += bytes;
  const auto microseconds = 1 + bytes * 1'000'000 / run_.setup.link_bytes_per_second;
  busy_until_ = std::max(busy_until_, run_.timeline.now()) + Duration(microseconds);
  const Duration delay = busy_until_ - run_.timeline.now() + run_.setup.link_delay;
  WhileOpen(delay, [this, bytes, item = std::move(item)]() mutable {
    const auto* const piece = std::get_if<standby::Piece>(&item);
    // The worst moment for a break is between a snapshot and the end of its round.
    const bool is_snapshot = piece != nullptr && piece->kind == standby::Piece::Kind::kSnapshot;
    standby_.OnItem(host_, std::move(item), [this, bytes] {
      WhileOpen(run_.setup.link_delay, [this, bytes] { unstored_bytes_ -= bytes; });
    });
    if (is_snapshot && run_.has_faults && run_.rng.OneIn(20)) Close();
  });
}

}  // namespace warren::cut_sim
