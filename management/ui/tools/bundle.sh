#!/bin/sh
# bundle.sh OUTPUT: writes the web UI's files as C++. If Node.js or the npm packages are not available, writes
# an empty list and prints the reason. Then the build continues without the UI.
set -eu
output=$1
here=$(dirname "$0")
if ! command -v node >/dev/null || ! command -v npm >/dev/null; then
  why='Node.js and npm are not installed'
elif ! sh "$here/packages.sh"; then
  why='npm could not install the packages; the lines above say why'
elif node "$here/bundle.mjs" "$output"; then
  exit 0
else
  exit 1 # The sources of the UI contain an error.
fi
cat >"$output" <<'CPP'
#include "management/static_files.h"

namespace warren::management {

std::span<const StaticFile> UiFiles() { return {}; }

}  // namespace warren::management
CPP
echo "ui: this build is WITHOUT the web UI: $why."
echo "ui: to try again, delete $output and build."
