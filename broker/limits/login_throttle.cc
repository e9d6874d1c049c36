#include "broker/limits/login_throttle.h"

#include <algorithm>
#include <string>

#include "absl/hash/hash.h"
#include "absl/strings/ascii.h"

namespace warren::broker {
namespace {

// Each failure is remembered for this time longer than the previous one.
constexpr absl::Duration kPerFailureOfUser = absl::Milliseconds(200);
constexpr absl::Duration kPerFailureOfAddress = absl::Milliseconds(20);
// The delay is a part of the remaining time, as far as that exceeds kTolerated.
constexpr absl::Duration kTolerated = absl::Seconds(6);
constexpr int kDelayDivisor = 10;

// LDAP accepts many spellings of a name, also with characters beyond ASCII. They share a counter.
size_t HashOfLogin(std::string_view address, std::string_view user) {
  std::string folded;
  for (const char each : user) {
    const auto c = static_cast<unsigned char>(each);
    if (!absl::ascii_isprint(c)) return absl::HashOf(address, true);
    if (c != ' ') folded += absl::ascii_tolower(c);
  }
  return absl::HashOf(address, folded);
}

void Remember(absl::Duration more, base::MonotonicTime now, base::MonotonicTime* until) {
  *until = std::min(std::max(*until, now) + more,
                    now + kTolerated + kDelayDivisor * LoginThrottle::kDelayMax);
}

}  // namespace

absl::Duration LoginThrottle::DelayOf(std::string_view address, std::string_view user,
                                      base::MonotonicTime now) const {
  const absl::MutexLock lock(&mutex_);
  const base::MonotonicTime until =
      std::max(of_users_[HashOfLogin(address, user) % of_users_.size()],
               of_addresses_[absl::HashOf(address) % of_addresses_.size()]);
  return std::max(absl::ZeroDuration(), (until - now - kTolerated) / kDelayDivisor);
}

void LoginThrottle::OnFailure(std::string_view address, std::string_view user,
                              base::MonotonicTime now) {
  const absl::MutexLock lock(&mutex_);
  Remember(kPerFailureOfUser, now, &of_users_[HashOfLogin(address, user) % of_users_.size()]);
  Remember(kPerFailureOfAddress, now, &of_addresses_[absl::HashOf(address) % of_addresses_.size()]);
}

}  // namespace warren::broker
