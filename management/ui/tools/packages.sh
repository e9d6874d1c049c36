#!/bin/sh
# packages.sh [all]: installs the npm packages that the bundle needs. all: also installs those that the tests
# need. The packages are in build/ui, and ui/node_modules is a link to them. Does nothing if they are installed.
set -eu
ui=$(cd "$(dirname "$0")/.." && pwd)
store=$ui/../../build/ui
wanted=${1:-bundle}
mkdir -p "$store"
store=$(cd "$store" && pwd)
exec 9>"$store/.lock"
if command -v flock >/dev/null; then flock 9; fi # Two builds may run at once.
if [ ! -L "$ui/node_modules" ]; then ln -sfn ../../build/ui/node_modules "$ui/node_modules"; fi
for each in all "$wanted"; do
  if cmp -s "$ui/package-lock.json" "$store/.installed-$each"; then exit 0; fi
done
cp "$ui/package.json" "$ui/package-lock.json" "$ui/.npmrc" "$store/"
rm -f "$store"/.installed-*
if [ "$wanted" = all ]; then omit=''; else omit=--omit=dev; fi
(cd "$store" && npm ci $omit --ignore-scripts --no-audit --no-fund --fetch-retries=1 --fetch-retry-mintimeout=1000 >&2)
cp "$ui/package-lock.json" "$store/.installed-$wanted"
