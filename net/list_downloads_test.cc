#include "net/list_downloads.h"

#include <openssl/x509.h>

#include <memory>

#include "absl/time/clock.h"
#include "gtest/gtest.h"

namespace warren::net {
namespace {

// Clients connect rarely, so the last download may be days old.
TEST(ListDownloadsTest, CallersWaitAgainWhenTheLastDownloadIsOld) {
  base::ManualClock clock;
  const std::unique_ptr<X509, decltype(&X509_free)> issuer(X509_new(), X509_free);
  ListDownloads downloads(&clock);
  const auto must_wait = [&] {
    return downloads.Find("http://127.0.0.1:1/list", issuer.get(), absl::Seconds(5)).is_pending;
  };
  const auto download_ends = [&] {
    for (int i = 0; i < 60'000 && must_wait(); ++i) absl::SleepFor(absl::Milliseconds(1));
    return !must_wait();
  };
  EXPECT_TRUE(must_wait());
  ASSERT_TRUE(download_ends());
  clock.Advance(absl::Hours(24));
  EXPECT_TRUE(must_wait());
  ASSERT_TRUE(download_ends());
  clock.Advance(absl::Seconds(3));
  EXPECT_FALSE(must_wait()) << "a server that has just failed delays no client";
}

}  // namespace
}  // namespace warren::net
