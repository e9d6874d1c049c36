#include "protocols/stomp/frame.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "base/text/utf8.h"

namespace warren::broker::stomp {
namespace {

constexpr std::string_view kSpecial = "\\:\n\r";
constexpr std::string_view kEscaped = "\\cnr";

std::optional<std::string> Unescape(std::string_view text) {
  std::string plain;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool is_escape = text[i] == '\\';
    const size_t which =
        is_escape && i + 1 < text.size() ? kEscaped.find(text[++i]) : std::string_view::npos;
    if (is_escape && which == std::string_view::npos) return std::nullopt;
    plain += is_escape ? kSpecial[which] : text[i];
  }
  return plain;
}

void AppendEscaped(std::string_view text, std::string* out) {
  for (const char each : text) {
    const size_t which = kSpecial.find(each);
    if (which != std::string_view::npos) *out += '\\';
    *out += which == std::string_view::npos ? each : kEscaped[which];
  }
}

bool IsText(std::string_view text) { return !text.contains('\0') && base::IsUtf8(text); }

std::string TooLarge(const char* what, uint64_t bytes_max) {
  return absl::StrCat(what, " is larger than the maximum of ", bytes_max, " bytes");
}

}  // namespace

const std::string* Frame::Find(std::string_view name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? nullptr : &found->second;
}

std::string Frame::Get(std::string_view name, std::string_view otherwise) const {
  const std::string* const value = Find(name);
  return std::string(value == nullptr ? otherwise : *value);
}

bool Frame::IsTrue(std::string_view name, bool otherwise) const {
  const std::string* const value = Find(name);
  return value == nullptr ? otherwise : *value == "true" || *value == "True";
}

FrameParser::Result FrameParser::Parse(const base::Bytes& input, size_t* at,
                                       uint64_t frame_bytes_max) {
  return has_head_ ? ParseBody(input, at, frame_bytes_max)
                   : ParseHead(input.view(), at, frame_bytes_max);
}

FrameParser::Result FrameParser::ParseHead(std::string_view input, size_t* at,
                                           uint64_t frame_bytes_max) {
  Result result = Result::kNeedsMore;
  while (result == Result::kNeedsMore && *at < input.size()) {
    if (size_ == 0 && input[*at] == '\0') {
      ++*at;
      continue;
    }
    const std::string_view part = input.substr(*at, input.find('\n', *at) - *at);
    const bool is_complete = *at + part.size() < input.size();
    *at += part.size() + (is_complete ? 1 : 0);
    size_ += part.size() + (is_complete ? 1 : 0);
    const uint64_t bytes_max = std::min<uint64_t>(frame_bytes_max, kHeadBytesMax);
    if (size_ > bytes_max) return Fail(TooLarge("the head of the frame", bytes_max));
    if (part.contains('\0')) return Fail("the frame ends within its headers");
    line_ += part;
    if (!is_complete) break;
    if (line_.ends_with('\r')) line_.pop_back();
    result = OnLine(std::exchange(line_, {}), frame_bytes_max);
  }
  return result;
}

FrameParser::Result FrameParser::OnLine(std::string_view line, uint64_t frame_bytes_max) {
  if (!base::IsUtf8(line)) return Fail("the command or a header is not UTF-8");
  if (frame_.command.empty()) {
    frame_.command = line;
    if (line.empty()) size_ = 0;
    return Result::kNeedsMore;
  }
  if (line.empty()) {
    has_head_ = true;
    const std::string* const length = frame_.Find("content-length");
    if (length == nullptr) return Result::kHead;
    if (!absl::SimpleAtoi(*length, &content_length_.emplace()))
      return Fail("content-length is not a number of bytes");
    const bool fits = *content_length_ <= frame_bytes_max - size_;
    return fits ? Result::kHead : Fail(TooLarge("the frame", frame_bytes_max));
  }
  const size_t colon = line.find(':');
  if (colon == std::string_view::npos) return Fail("a header has no colon");
  std::optional<std::string> name(line.substr(0, colon));
  std::optional<std::string> value(line.substr(colon + 1));
  if (frame_.command != "CONNECT") {  // It has no escapes, for clients of version 1.0.
    name = Unescape(*name);
    value = Unescape(*value);
  }
  if (!name || !value) return Fail("a header has an unknown escape sequence");
  frame_.headers.emplace(*std::move(name), *std::move(value));
  if (frame_.headers.size() <= kHeadersMax) return Result::kNeedsMore;
  return Fail(absl::StrCat("the frame has more than ", kHeadersMax, " headers"));
}

FrameParser::Result FrameParser::ParseBody(const base::Bytes& input, size_t* at,
                                           uint64_t frame_bytes_max) {
  const std::string_view rest = input.view().substr(*at);
  const std::string_view part =
      rest.substr(0, content_length_ ? *content_length_ - body_.size() : rest.find('\0'));
  size_ += part.size();
  if (size_ > frame_bytes_max) return Fail(TooLarge("the frame", frame_bytes_max));
  const bool is_complete = part.size() < rest.size();
  if (is_complete && rest[part.size()] != '\0')
    return Fail("the body is longer than content-length");
  if (is_complete && body_.size() == 0) {
    frame_.body = input.Slice(*at, part.size());
  } else {
    if (!part.empty()) body_.Append(part);
    if (is_complete) frame_.body = body_.Freeze();
  }
  *at += part.size() + (is_complete ? 1 : 0);
  return is_complete ? Result::kFrame : Result::kNeedsMore;
}

FrameParser::Result FrameParser::Fail(std::string why) {
  error_ = std::move(why);
  return Result::kMalformed;
}

Frame FrameParser::Take() { return std::exchange(*this, FrameParser()).frame_; }

void AppendHeader(std::string_view name, std::string_view value, std::string* head) {
  if (name.empty() || !IsText(name) || !IsText(value)) return;
  AppendEscaped(name, head);
  *head += ':';
  AppendEscaped(value, head);
  *head += '\n';
}

// Frames with a body have a content-length, and all end with a NUL and a line feed.
size_t SizeOfSentFrame(std::string_view output) {
  constexpr std::string_view kLength = "\ncontent-length:";
  if (output.starts_with('\n')) return 1;
  const std::string_view head = output.substr(0, output.find("\n\n"));
  size_t body = 0;
  if (const size_t at = head.find(kLength); at != std::string_view::npos) {
    const std::string_view number = head.substr(at + kLength.size());
    if (!absl::SimpleAtoi(base::Text(number.substr(0, number.find('\n'))), &body)) body = 0;
  }
  return std::min(head.size() + 2 + body + 2, output.size());
}

}  // namespace warren::broker::stomp
