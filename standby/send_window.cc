#include "standby/send_window.h"

#include <algorithm>

namespace warren::standby {

void SendWindow::OnStored(size_t bytes, size_t ahead, absl::Duration took) {
  took = std::max(took, absl::Milliseconds(1));
  // The lowest delay ever would keep the window small after the link has become slower.
  const bool met_no_queue = ahead < kBytesMin && bytes < 4 * kBytesMin;
  if (met_no_queue || took < usual_delay_) usual_delay_ = took;
  const absl::Duration wanted = usual_delay_ + std::max(absl::Milliseconds(100), usual_delay_ / 2);
  const double fitting = static_cast<double>(ahead + bytes) * absl::FDivDuration(wanted, took);
  bytes_ = static_cast<size_t>(
      std::clamp(fitting, static_cast<double>(kBytesMin), static_cast<double>(kBytesMax)));
}

}  // namespace warren::standby
