// Encoding of commands that contain many keys.
#include <algorithm>
#include <array>

#include "queue/annotations.h"
#include "queue/command_codec_io.h"

namespace warren::queue::codec_internal {
namespace {

// The first byte of a settlement: the verdict and these flags.
constexpr uint8_t kVerdictBits = 0x03;
// The consumer differs from that of the previous settlement.
constexpr uint8_t kOtherConsumer = 0x04;
constexpr uint8_t kHasNotBefore = 0x08;
// Together with the verdict kReturn: the verdict is kUndelivered. With kFail and kHasCredit, it is
// kFailAtEnd. With kSettle, it is kSent, and with kDeadLetter, kDamaged.
constexpr uint8_t kIsUndelivered = 0x10;
constexpr uint8_t kHasCredit = 0x20;  // Together with the verdict kReturn or kFail.
// The annotations differ from those of the previous settlement.
constexpr uint8_t kOtherAnnotations = 0x80;
constexpr uint8_t kSettlementBits = 0xbf;

static_assert(static_cast<uint8_t>(Verdict::kDeadLetter) == kVerdictBits);

// By verdict.
constexpr std::array<uint8_t, 10> kBitsOfVerdicts = {0,
                                                     1,
                                                     2,
                                                     3,
                                                     1 | kIsUndelivered,
                                                     1 | kHasCredit,
                                                     2 | kHasCredit,
                                                     2 | kHasCredit | kIsUndelivered,
                                                     0 | kIsUndelivered,
                                                     3 | kIsUndelivered};

uint8_t BitsOf(Verdict verdict) {
  WARREN_CHECK(verdict <= Verdict::kDamaged);
  return kBitsOfVerdicts[static_cast<size_t>(verdict)];
}

Verdict VerdictOf(Parser& in, uint8_t bits) {
  const auto* const found =
      std::ranges::find(kBitsOfVerdicts, bits & (kVerdictBits | kIsUndelivered | kHasCredit));
  if (found != kBitsOfVerdicts.end()) return static_cast<Verdict>(found - kBitsOfVerdicts.begin());
  in.Fail("invalid verdict for these flags");
  return Verdict::kSettle;
}

}  // namespace

// ---- Settle -------------------------------------------------------------------------------------

void Fields(Writer& out, const Settle& settle) {
  Fields(out, settle.stamp);
  out.Count(settle.settlements.size(), kSettlementsMax);
  Settlement before;
  for (const Settlement& settlement : settle.settlements) {
    uint8_t bits = BitsOf(settlement.verdict);
    if (settlement.consumer != before.consumer) bits |= kOtherConsumer;
    if (settlement.not_before != Time(0)) bits |= kHasNotBefore;
    if (settlement.annotations != before.annotations) bits |= kOtherAnnotations;
    out.Byte(bits);
    if ((bits & kOtherConsumer) != 0) out.Name(settlement.consumer);
    PlaceAfter(out, before.keys.last, settlement.keys.first);
    RangeEnd(out, settlement.keys);
    if ((bits & kHasNotBefore) != 0) out.Place(settlement.not_before);
    if ((bits & kOtherAnnotations) != 0)
      out.Bytes(settlement.annotations.view(), kAnnotationBytesMax);
    before = settlement;
  }
}

void Fields(Parser& in, Settle& settle) {
  Fields(in, settle.stamp);
  settle.settlements.resize(in.Count(kSettlementsMax, 3));
  Settlement before;
  for (Settlement& settlement : settle.settlements) {
    settlement = {};
    const uint8_t bits = in.Byte();
    if ((bits & ~kSettlementBits) != 0) in.Fail("unknown flag");
    settlement.verdict = VerdictOf(in, bits);
    settlement.consumer = before.consumer;
    if ((bits & kOtherConsumer) != 0) {
      in.Name(settlement.consumer);
      if (settlement.consumer == before.consumer) in.Fail("a consumer is repeated");
    }
    PlaceAfter(in, before.keys.last, settlement.keys.first);
    RangeEnd(in, settlement.keys);
    if ((bits & kHasNotBefore) != 0) {
      in.Place(settlement.not_before);
      if (settlement.not_before == Time(0)) in.Fail("invalid time");
    }
    settlement.annotations = before.annotations;
    if ((bits & kOtherAnnotations) != 0) {
      settlement.annotations = in.Bytes(kAnnotationBytesMax);
      if (settlement.annotations == before.annotations) in.Fail("annotations are repeated");
    }
    if (!in.ok()) return;
    before = settlement;
  }
}

// ---- AttachSession ------------------------------------------------------------------------------

namespace {

// The smallest difference between the end of a range and the start of the next one.
constexpr uint64_t kApart = 2;

void HeldRanges(Writer& out, const HeldKeys& held, size_t ranges_max) {
  out.Count(held.keys.size(), ranges_max);
  const KeyRange* before = nullptr;
  for (const KeyRange& range : held.keys) {
    if (before == nullptr) {
      out.Place(range.first);
    } else {
      WARREN_CHECK(range.first > before->last && range.first - before->last >= kApart);
      out.Number(range.first - before->last - kApart);
    }
    RangeEnd(out, range);
    before = &range;
  }
}

void HeldRanges(Parser& in, HeldKeys& held, size_t ranges_max) {
  held.keys.resize(in.Count(ranges_max, 2));
  const KeyRange* before = nullptr;
  for (KeyRange& range : held.keys) {
    const uint64_t gap = in.Bounded();
    range.first = before == nullptr ? OrderKey(gap) : before->last + kApart + gap;
    if (range.first.value() > kCommandOrdinalMax) in.Fail("a key of 2^63 or more");
    RangeEnd(in, range);
    if (!in.ok()) return;
    before = &range;
  }
}

}  // namespace

void Fields(Writer& out, const AttachSession& attach) {
  out.Session(attach.session);
  out.Place(attach.epoch);
  out.Count(attach.held.size(), kHeldConsumersMax);
  size_t ranges_left = kHeldRangesMax;
  const HeldKeys* before = nullptr;
  for (const HeldKeys& held : attach.held) {
    WARREN_CHECK(before == nullptr || held.consumer > before->consumer);
    const uint64_t number = held.consumer.value();
    out.Number(before == nullptr ? number : number - before->consumer.value() - 1);
    HeldRanges(out, held, ranges_left);
    ranges_left -= held.keys.size();
    before = &held;
  }
}

void Fields(Parser& in, AttachSession& attach) {
  in.Session(attach.session);
  in.Place(attach.epoch);
  attach.held.resize(in.Count(kHeldConsumersMax, 2));
  size_t ranges_left = kHeldRangesMax;
  const HeldKeys* before = nullptr;
  for (HeldKeys& held : attach.held) {
    uint64_t number = in.Number();
    if (before != nullptr) {
      if (number >= UINT64_MAX - before->consumer.value())
        in.Fail("a consumer number exceeds 64 bits");
      number += before->consumer.value() + 1;
    }
    held.consumer = ConsumerNumber(number);
    HeldRanges(in, held, ranges_left);
    if (!in.ok()) return;
    ranges_left -= held.keys.size();
    before = &held;
  }
}

}  // namespace warren::queue::codec_internal
