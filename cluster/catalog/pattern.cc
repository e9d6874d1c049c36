#include "cluster/catalog/pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <re2/filtered_re2.h>
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/text/utf8.h"

namespace warren::cluster {
namespace {

constexpr uint32_t kHeapKibMax = 4096;
constexpr uint64_t kStepsOfOneComparison = 100'000;
constexpr int64_t kLinearBytesMax = 128 << 10;  // For RE2's program and its cache of states.
constexpr uint64_t kInstructionsPerStep = 2;    // Of RE2, for one byte of the text.
constexpr size_t kBytesPerStep = 64;
constexpr int kWordBytesMin = 2;
constexpr size_t kRewritesMax = 128;
constexpr bool kHasLaterSyntax = PCRE2_MINOR >= 43;
constexpr bool kPropertiesIgnoreCase = PCRE2_MINOR >= 45;  // As in (?i)\p{Lu}

template <auto kFree>
struct Free {
  template <typename T>
  void operator()(T* object) const {
    kFree(object);
  }
};

std::string ErrorText(int code) {
  std::array<PCRE2_UCHAR, 256> text{};
  pcre2_get_error_message(code, text.data(), text.size());
  return reinterpret_cast<const char*>(text.data());
}

// Whether a letter is followed by its other case, as in [Aa] or (a|A).
bool HasCasePair(std::string_view pattern) {
  char last = 0;
  for (const char c : pattern) {
    if (!absl::ascii_isalpha(static_cast<unsigned char>(c))) continue;
    if ((c ^ last) == ('a' ^ 'A')) return true;
    last = c;
  }
  return false;
}

// Whether RE2 may accept the pattern, but answer differently from PCRE2. It has other meanings for
// \v, \p, [[:<:]] and numbers with a leading zero. Debian 12's version also confuses alternatives
// with bytes above 127, and those of which only some ignore the case. It refuses (?<name>, which
// later versions accept; all replicas must choose the same engine.
bool IsRiskyForRe2(std::string_view pattern) {
  static const RE2 risky(
      R"([\x80-\xff]|\\[vpPx0-9]|[{,]0\d|\[:[<>^]|.\(\?[a-zA-Z-]*i|i:|\(\?<\w+>)", RE2::Latin1);
  return RE2::PartialMatch({pattern.data(), pattern.size()}, risky) ||
         (pattern.contains('|') && HasCasePair(pattern));
}

// A pattern as RE2 has compiled it.
class Linear {
 public:
  // Returns null if RE2 cannot express the pattern.
  static std::unique_ptr<const Linear> Compile(std::string_view pattern) {
    if (IsRiskyForRe2(pattern)) return nullptr;
    RE2::Options options(RE2::Latin1);
    options.set_log_errors(false);
    options.set_never_capture(true);
    options.set_max_mem(kLinearBytesMax);
    auto linear = std::make_unique<Linear>();
    int id = 0;
    if (linear->filter_.Add({pattern.data(), pattern.size()}, options, &id) != RE2::NoError) {
      return nullptr;
    }
    linear->filter_.Compile(&linear->words_);
    linear->may_ignore_case_ = pattern.starts_with("(?");
    return linear;
  }

  // The engines differ in whether $ matches before a line feed, whether \s matches a vertical tab,
  // and whether bytes above 127 have a case.
  bool AgreesOn(std::string_view text) const {
    return std::none_of(text.begin(), text.end(), [this](char c) {
      return c == '\n' || c == '\v' || (may_ignore_case_ && static_cast<unsigned char>(c) >= 0x80);
    });
  }

  // Whether the text lacks the words that a match needs, such as "orders" for .*orders.*
  bool LacksWords(std::string_view text) const {
    if (words_.empty()) return false;
    const std::string lower = absl::AsciiStrToLower({text.data(), text.size()});
    std::vector<int> found;
    for (size_t i = 0; i < words_.size(); ++i) {
      if (absl::StrContains(lower, words_[i])) found.push_back(static_cast<int>(i));
    }
    std::vector<int> possible;
    filter_.AllPotentials(found, &possible);
    return possible.empty();
  }
  uint64_t StepsOfWords(std::string_view text) const {
    return (words_.size() + 1) * (2 + text.size() / 16);
  }

  bool Matches(std::string_view text) const {
    return RE2::PartialMatch({text.data(), text.size()}, filter_.GetRE2(0));
  }
  uint64_t StepsOfWorstCase(std::string_view text) const {
    const auto instructions = static_cast<uint64_t>(filter_.GetRE2(0).ProgramSize());
    return (text.size() + 1) * instructions / kInstructionsPerStep;
  }

 private:
  re2::FilteredRE2 filter_{kWordBytesMin};
  std::vector<std::string> words_;
  bool may_ignore_case_ = false;
};

// PCRE2 calls this before each item of the pattern. Its own limit starts again at each position of
// the text, and does not count that one item can read the whole rest.
int CountStep(pcre2_callout_block* at, void* budget) {
  const size_t rest = at->subject_length - at->current_position;
  const bool may_continue = static_cast<PatternBudget*>(budget)->Spend(1 + rest / kBytesPerStep);
  return may_continue ? 0 : PCRE2_ERROR_CALLOUT;
}

Pattern::Result Backtrack(const pcre2_code& code, std::string_view text, PatternBudget* budget) {
  const std::unique_ptr<pcre2_match_data, Free<pcre2_match_data_free>> data(
      pcre2_match_data_create(1, nullptr));
  const std::unique_ptr<pcre2_match_context, Free<pcre2_match_context_free>> context(
      pcre2_match_context_create(nullptr));
  if (data == nullptr || context == nullptr) return Pattern::Result::kAborted;
  pcre2_set_callout(context.get(), CountStep, budget);
  pcre2_set_heap_limit(context.get(), kHeapKibMax);
  const int result = pcre2_match(&code, reinterpret_cast<PCRE2_SPTR>(text.data()), text.size(), 0,
                                 0, data.get(), context.get());
  if (result >= 0) return Pattern::Result::kMatch;
  return result == PCRE2_ERROR_NOMATCH ? Pattern::Result::kNoMatch : Pattern::Result::kAborted;
}

// PCRE 1, which RabbitMQ uses, takes some characters literally that PCRE2 refuses. Rewrites the one
// at which compiling has failed. Returns false if the error has another cause.
bool MakeLiteral(int error, size_t offset, std::string* pattern) {
  if (error == PCRE2_ERROR_CLASS_INVALID_RANGE) {               // The hyphen in [\w-.]
    if (offset > 0 && (*pattern)[offset - 1] == '-') --offset;  // Since PCRE2 10.45.
    if (offset >= pattern->size() || (*pattern)[offset] != '-') return false;
    pattern->insert(offset, "\\");
    return true;
  }
  // An escape without a meaning, such as \y or [\R].
  if (error != PCRE2_ERROR_UNKNOWN_ESCAPE && error != PCRE2_ERROR_ESCAPE_INVALID_IN_CLASS)
    return false;
  if (offset == 0 || offset >= pattern->size() || (*pattern)[offset - 1] != '\\') return false;
  pattern->erase(offset - 1, 1);
  return true;
}

// Later versions of PCRE2 have more syntax, but all replicas must read a pattern in the same way:
// as version 10.42 and RabbitMQ do. Rewrites what has got a new meaning, and refuses what is new.
absl::StatusOr<std::string> InCommonSyntax(std::string_view pattern) {
  if (!kHasLaterSyntax) return std::string(pattern);
  constexpr char kEscape[] = R"(\\Q.*?(?:\\E|$)|\\[pPxo]\{[^}]*\}?|\\c.|\\x[[:xdigit:]]|\\.)";
  constexpr char kCount[] = R"(\{\d+(?:,\d*)?\})";
  static const RE2 in_class(absl::StrCat("(?s)(", kEscape, R"(|\[:\^?[a-z]+:\]|.))"), RE2::Latin1);
  static const RE2 outside(
      absl::StrCat(R"((?s)(\\[gk]\{[^}]*\}?|\\N)", kCount, R"(|\\N\{|)", kEscape,
                   R"(|\((?:\?[#C]|\*[A-Z]*:)[^)]*|\(\?\^?[a-zJU-]*\[?|\(\*\w+|\[\^?\]?|)", kCount,
                   "|.)"),
      RE2::Latin1);
  static const RE2 is_new(R"((?s)\\[xogk]\{.*[ \t].*|\\N\{|\(\?(?:\[|[^#C]*[ar].*)|)"
                          R"(\(\*(?:scs|scan_substring|CASELESS_RESTRICT|TURKISH_CASING))",
                          RE2::Latin1);
  re2::StringPiece rest(pattern.data(), pattern.size());
  std::string common;
  const bool may_ignore_case = kPropertiesIgnoreCase && pattern.contains("(?");
  static const RE2 comment(R"(([^\n]*))", RE2::Latin1);
  static const RE2 extends(R"(\(\?[^-#C]*x.*)", RE2::Latin1);
  bool is_in_class = false;
  bool has_comments = false;
  for (std::string item; RE2::Consume(&rest, is_in_class ? in_class : outside, &item);) {
    if (RE2::FullMatch(item, is_new)) {
      return absl::InvalidArgumentError(absl::StrCat("unsupported syntax at offset ",
                                                     pattern.size() - rest.size() - item.size()));
    }
    has_comments = has_comments || RE2::FullMatch(item, extends);
    if (std::string text;
        has_comments && !is_in_class && item == "#" && RE2::Consume(&rest, comment, &text))
      item += text;
    if (item == "{" && !is_in_class) item = "\\{";  // It begins no count, as in {,2}
    if (item == "\\x") item = "\\x00";
    if (may_ignore_case && !is_in_class && absl::StartsWithIgnoreCase(item, "\\p{"))
      item = absl::StrCat("(?-i:", item, ")");
    is_in_class = is_in_class ? item != "]" : item.starts_with('[');
    common += item;
  }
  return common;
}

using CompiledPattern = std::unique_ptr<pcre2_code, Free<pcre2_code_free>>;

CompiledPattern CompileWithPcre(const std::string& pattern, int* error, PCRE2_SIZE* offset) {
  const std::unique_ptr<pcre2_compile_context, Free<pcre2_compile_context_free>> context(
      pcre2_compile_context_create(nullptr));
#if PCRE2_MINOR >= 43
  if (context != nullptr) pcre2_set_max_varlookbehind(context.get(), 0);
#endif
  return CompiledPattern(pcre2_compile(reinterpret_cast<PCRE2_SPTR>(pattern.data()), pattern.size(),
                                       PCRE2_NEVER_UTF | PCRE2_AUTO_CALLOUT, error, offset,
                                       context.get()));
}

}  // namespace

struct Pattern::Code {
  bool has_old_syntax = false;
  CompiledPattern backtracking;
  std::unique_ptr<const Linear> linear;  // May be null.
};

Pattern::Pattern(std::string text, std::unique_ptr<Code> code)
    : text_(std::move(text)), code_(std::move(code)) {}

Pattern::~Pattern() = default;

bool Pattern::has_old_syntax() const { return code_->has_old_syntax; }

absl::StatusOr<std::shared_ptr<const Pattern>> Pattern::Compile(std::string_view pattern) {
  if (pattern.size() > kPatternBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the pattern has ", pattern.size(), " bytes, at most ", kPatternBytesMax, " are taken"));
  }
  if (!base::IsUtf8(pattern)) return absl::InvalidArgumentError("the pattern is not valid UTF-8");
  auto code = std::make_unique<Code>();
  int error = 0;
  PCRE2_SIZE offset = 0;
  WARREN_ASSIGN_OR_RETURN(std::string rewritten, InCommonSyntax(pattern));
  for (size_t rewrites = 0;; ++rewrites) {
    code->backtracking = CompileWithPcre(rewritten, &error, &offset);
    if (code->backtracking != nullptr) break;
    if (rewrites == kRewritesMax || !MakeLiteral(error, offset, &rewritten))
      return absl::InvalidArgumentError(absl::StrCat(ErrorText(error), " at offset ", offset));
    code->has_old_syntax = true;
  }
  code->linear = Linear::Compile(rewritten);
  return std::shared_ptr<const Pattern>(new Pattern(std::string(pattern), std::move(code)));
}

Pattern::Result Pattern::Compare(std::string_view text, PatternBudget* budget) const {
  const Linear* const linear = code_->linear.get();
  if (linear == nullptr || !linear->AgreesOn(text)) {
    return Backtrack(*code_->backtracking, text, budget);
  }
  const auto backtrack_within = [&](uint64_t steps) {
    const uint64_t allowed = std::min(steps, budget->left());
    PatternBudget trial(allowed);
    const Result result = Backtrack(*code_->backtracking, text, &trial);
    budget->Spend(result == Result::kAborted ? allowed : allowed - trial.left());
    return result;
  };
  // RE2 does not tell how much work it has done, and its worst case is far above the usual one. So
  // each of its parts runs only after PCRE2 has used as many steps as that part may need.
  Result result = backtrack_within(linear->StepsOfWords(text));
  if (result != Result::kAborted || budget->left() == 0) return result;
  if (linear->LacksWords(text)) return Result::kNoMatch;
  result = backtrack_within(linear->StepsOfWorstCase(text));
  if (result != Result::kAborted || budget->left() == 0) return result;
  return linear->Matches(text) ? Result::kMatch : Result::kNoMatch;
}

bool Pattern::Matches(std::string_view text) const {
  PatternBudget budget(kStepsOfOneComparison);
  return Compare(text, &budget) == Result::kMatch;
}

}  // namespace warren::cluster
