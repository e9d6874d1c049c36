#!/bin/sh
# usage: precompile.sh OUTPUT ROOT COMPILER ARGUMENTS...
# Precompiles a header. Also writes OUTPUT.d for Ninja, and OUTPUT.sum, by which the compiler cache identifies the
# result (CCACHE_PCH_EXTSUM). OUTPUT itself cannot serve for that, because it contains paths below ROOT.
set -eu
output=$1 root=$2
shift 2
"$@" -MD -MF "$output.d" -o "$output"
{
  "$1" --version
  printf '%s\n' "$@" | sed "s|$root||g"
  # xargs reads escaped spaces in paths as the compiler writes them.
  sed -e 's/^[^ ]*://' -e 's/\\$//' "$output.d" | xargs printf '%s\n' | grep -v -e '\.pch$' -e '^$' | xargs -d '\n' cat
} | sha256sum >"$output.sum"
