// The program warren-perf: see --help.
#include <sys/resource.h>
#include <unistd.h>

#include <cstdio>
#include <exception>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

#include "bench/load/clock.h"
#include "bench/load/options/options.h"
#include "bench/load/run.h"
#include "bench/load/summary.h"

namespace warren::load {
namespace {

constexpr int kExitGood = 0, kExitBad = 1, kExitUsage = 2;

bool WriteFile(const std::string& path, const std::string& text) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file << text;
  file.close();
  if (file.good()) return true;
  std::fprintf(stderr, "warren-perf: cannot write '%s'\n", path.c_str());
  return false;
}

// Each connection needs a file descriptor, and the usual limit is 1,024.
void AllowManyFiles() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

int Main(int argc, char** argv) {
  absl::StatusOr<Options> options = ParseOptions(argc, argv);
  if (!options.ok()) {
    const std::string text(options.status().message());
    if (absl::IsCancelled(options.status())) {
      std::fputs(text.c_str(), stdout);
      return kExitGood;
    }
    std::fprintf(stderr, "warren-perf: %s\nRun `warren-perf --help` to see all options.\n",
                 text.c_str());
    return kExitUsage;
  }
  if (options->id.empty()) {
    options->id =
        absl::StrFormat("perf-%d-%x", getpid(), static_cast<unsigned>(NowNanos() & 0xffffff));
  }
  AllowManyFiles();
  // Standard output is reserved for the JSON.
  FILE* const out = options->json_output == "-" ? stderr : stdout;
  LoadRun run(*options, [out](const std::string& line) {
    std::fprintf(out, "%s\n", line.c_str());
    std::fflush(out);
  });
  const absl::StatusOr<Summary> summary = run.Execute();
  if (!summary.ok()) {
    std::fprintf(stderr, "warren-perf: %s\n", std::string(summary.status().message()).c_str());
    return kExitBad;
  }
  std::fputs(TextOf(*options, *summary).c_str(), out);
  bool written = true;
  if (options->json_output == "-") {
    std::fputs(JsonOf(*options, *summary).c_str(), stdout);
  } else if (!options->json_output.empty()) {
    written = WriteFile(options->json_output, JsonOf(*options, *summary));
  }
  if (!options->html.empty())
    written = WriteFile(options->html, HtmlOf(*options, *summary)) && written;
  return summary->Good() && written ? kExitGood : kExitBad;
}

}  // namespace
}  // namespace warren::load

int main(int argc, char** argv) {
  try {
    return warren::load::Main(argc, argv);
  } catch (const std::exception& failure) {
    std::fprintf(stderr, "warren-perf: %s\n", failure.what());
    return 1;
  }
}
