#include "queue/command_codec.h"

#include <type_traits>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "queue/command_codec_io.h"

namespace warren::queue {
namespace {

using codec_internal::Parser;
using codec_internal::Writer;

// ---- Commands with few fields -----------------------------------------------------------------
// Each is described once for both directions: a writer reads the fields, a parser sets them.

template <typename Io, typename Command>
using For = std::conditional_t<Io::kReads, Command, const Command>;

template <typename Io>
void Fields(Io& io, For<Io, DetachSession>& command) {
  io.Session(command.session);
  io.Place(command.epoch);
}
template <typename Io>
void Fields(Io& io, For<Io, SuspectSession>& command) {
  io.Session(command.session);
}
template <typename Io>
void Fields(Io& io, For<Io, TrustSession>& command) {
  io.Session(command.session);
}
template <typename Io>
void Fields(Io& io, For<Io, AttachConsumer>& command) {
  Fields(io, command.stamp);
  io.Name(command.consumer);
  io.Signed32(command.priority);
  bool has_link = command.link.has_value();
  io.Flags(command.exclusive, command.auto_settle, has_link);
  io.Number32(command.prefetch);
  io.Optional(command.timeout, [](Io& to, auto& timeout) { to.Bounded(timeout); });
  if constexpr (Io::kReads) command.link = has_link ? std::optional(LinkClaim()) : std::nullopt;
  if (!command.link) return;
  io.Name(command.link->id);
  io.Name(command.link->connection);
}
template <typename Io>
void Fields(Io& io, For<Io, CancelConsumer>& command) {
  Fields(io, command.stamp);
  io.Name(command.consumer);
  // The flags are absent unless one is set.
  if constexpr (Io::kReads) {
    command.returns_leases = io.remaining() > 0;
    command.is_interrupted = false;
  }
  if (!command.returns_leases && !command.is_interrupted) return;
  io.Flags(command.returns_leases, command.is_interrupted);
  if constexpr (Io::kReads) {
    if (!command.returns_leases && !command.is_interrupted) io.Fail("followed by other bytes");
  }
}
template <typename Io>
void Fields(Io& io, For<Io, GrantCredit>& command) {
  Fields(io, command.stamp);
  io.Name(command.consumer);
  io.Number32(command.credit);
  io.Flags(command.drain);
}
template <typename Io>
void Fields(Io& io, For<Io, Get>& command) {
  Fields(io, command.stamp);
  io.Flags(command.auto_settle, command.ignores_consumers);
}
template <typename Io>
void Fields(Io& io, For<Io, Purge>& command) {
  io.Flags(command.delayed);
}
template <typename Io>
void Fields(Io& io, For<Io, Remove>& command) {
  io.Flags(command.if_unused, command.if_empty, command.if_no_messages, command.if_expired);
}
template <typename Io>
void Fields(Io& io, For<Io, Upgrade>& command) {
  io.Number32(command.version);
  // The era is absent unless it is set.
  if constexpr (Io::kReads) command.era = io.remaining() > 0 ? Era(1) : Era();
  if (command.era.IsNone()) return;
  io.Name(command.era);
  if constexpr (Io::kReads) {
    if (command.era.IsNone()) io.Fail("followed by other bytes");
  }
}
template <typename Io>
void Fields(Io& io, For<Io, CountLostEntries>& command) {
  io.Number32(command.entries);
}
template <typename Io>
void Fields(Io&, For<Io, ResendDeadLetters>&) {}
template <typename Io>
void Fields(Io&, For<Io, Touch>&) {}
template <typename Io>
void Fields(Io&, For<Io, Tick>&) {}

// ---- Commands that consist of lists -----------------------------------------------------------

void Ranges(Writer& out, const std::vector<KeyRange>& ranges) {
  out.Count(ranges.size(), kDeadLetterRangesMax);
  OrderKey before;
  for (const KeyRange& range : ranges) {
    PlaceAfter(out, before, range.first);
    RangeEnd(out, range);
    before = range.last;
  }
}
void Ranges(Parser& in, std::vector<KeyRange>& ranges) {
  ranges.resize(in.Count(kDeadLetterRangesMax, 2));
  OrderKey before;
  for (KeyRange& range : ranges) {
    PlaceAfter(in, before, range.first);
    RangeEnd(in, range);
    if (!in.ok()) return;
    before = range.last;
  }
}
template <typename Io>
void Fields(Io& io, For<Io, ConfirmDeadLetters>& command) {
  Ranges(io, command.confirmed);
  Ranges(io, command.refused);
  // The fates are absent unless there are some.
  if constexpr (Io::kReads) {
    command.fates = {};
    if (io.remaining() < command.fates.values.size()) return;
  } else if (command.fates == Fates()) {
    return;
  }
  for (auto& number : command.fates.values) io.Bounded(number);
  if constexpr (Io::kReads) {
    if (command.fates == Fates()) io.Fail("followed by other bytes");
  }
}

void Fields(Writer& out, const CancelDelayed& command) {
  out.Count(command.keys.size(), kCancelledDelayedMax);
  DelayKey before;
  for (const DelayKey key : command.keys) {
    PlaceAfter(out, before, key);
    before = key;
  }
}
void Fields(Parser& in, CancelDelayed& command) {
  command.keys.resize(in.Count(kCancelledDelayedMax, 1));
  DelayKey before;
  for (DelayKey& key : command.keys) {
    PlaceAfter(in, before, key);
    if (!in.ok()) return;
    before = key;
  }
}

// ---- Kinds --------------------------------------------------------------------------------------

template <CommandKind kNumber, typename T>
struct Kind {
  static constexpr CommandKind kKind = kNumber;
  using Type = T;
};

template <typename T>
void ReadAs(Parser& in, Command& command) {
  T* const reused = std::get_if<T>(&command);
  Fields(in, reused != nullptr ? *reused : command.emplace<T>());
}

template <typename... Kinds>
struct KindTable {
  static_assert(sizeof...(Kinds) == std::variant_size_v<Command>);

  template <typename T>
  static constexpr CommandKind KindOf() {
    auto kind = CommandKind{};
    (void)((std::is_same_v<T, typename Kinds::Type> && (kind = Kinds::kKind, true)) || ...);
    return kind;
  }

  // False: there is no command of this kind.
  static bool Read(CommandKind kind, Parser& in, Command& command) {
    return ((kind == Kinds::kKind && (ReadAs<typename Kinds::Type>(in, command), true)) || ...);
  }
};

using Table = KindTable<
    Kind<CommandKind::kPublish, Publish>, Kind<CommandKind::kAttachSession, AttachSession>,
    Kind<CommandKind::kDetachSession, DetachSession>,
    Kind<CommandKind::kSuspectSession, SuspectSession>,
    Kind<CommandKind::kTrustSession, TrustSession>,
    Kind<CommandKind::kAttachConsumer, AttachConsumer>,
    Kind<CommandKind::kCancelConsumer, CancelConsumer>,
    Kind<CommandKind::kGrantCredit, GrantCredit>, Kind<CommandKind::kGet, Get>,
    Kind<CommandKind::kSettle, Settle>, Kind<CommandKind::kConfirmDeadLetters, ConfirmDeadLetters>,
    Kind<CommandKind::kResendDeadLetters, ResendDeadLetters>,
    Kind<CommandKind::kConfigure, Configure>, Kind<CommandKind::kPurge, Purge>,
    Kind<CommandKind::kCancelDelayed, CancelDelayed>, Kind<CommandKind::kRemove, Remove>,
    Kind<CommandKind::kTouch, Touch>, Kind<CommandKind::kTick, Tick>,
    Kind<CommandKind::kUpgrade, Upgrade>, Kind<CommandKind::kCountLostEntries, CountLostEntries>>;

void Write(Writer& out, const Command& command) {
  out.Byte(kCommandVersion);
  std::visit(
      [&out](const auto& alternative) {
        constexpr CommandKind kKind = Table::KindOf<std::decay_t<decltype(alternative)>>();
        static_assert(kKind != CommandKind{}, "every command has a kind");
        out.Byte(static_cast<uint8_t>(kKind));
        Fields(out, alternative);
      },
      command);
}

absl::Status TooNew(const char* what, uint8_t number, uint8_t known) {
  return absl::UnimplementedError(
      absl::StrCat("queue command: ", what, " ", number, "; this program supports ", known));
}

absl::Status Read(std::string_view bytes, const base::Bytes* shared, Command& command) {
  Parser in(bytes, shared);
  const uint8_t version = in.Byte();
  const uint8_t kind = in.Byte();
  if (in.ok() && version > kCommandVersion) return TooNew("version", version, kCommandVersion);
  if (in.ok() && version == 0) in.Fail("version 0");
  if (in.ok() && kind > kCommandKindMax) return TooNew("kind", kind, kCommandKindMax);
  if (in.ok() && !Table::Read(CommandKind{kind}, in, command)) in.Fail("unknown kind");
  in.ExpectEnd();
  if (in.ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("queue command of kind ", kind, ", ", bytes.size(), " bytes: ", in.fault()));
}

}  // namespace

void EncodeCommand(const Command& command, std::string* out) {
  Writer writer(out);
  Write(writer, command);
}

void EncodeCommand(const Command& command, base::BytesBuilder* out) {
  Writer writer(out);
  Write(writer, command);
}

absl::StatusOr<Command> DecodeCommand(std::string_view bytes) {
  Command command;
  if (absl::Status status = Read(bytes, nullptr, command); !status.ok()) return status;
  return command;
}

absl::Status DecodeCommandInto(const base::Bytes& bytes, Command& command) {
  absl::Status status = Read(bytes.view(), &bytes, command);
  if (!status.ok()) command = Tick();
  return status;
}

}  // namespace warren::queue
