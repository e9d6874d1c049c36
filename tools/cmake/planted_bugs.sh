#!/usr/bin/env bash
# Counts the planted bugs in libraries or programs (base/planted_bug.h marks each with a symbol).
# usage: planted_bugs.sh some|none FILE...   Exits with 1 unless each file contains some, or none.
set -euo pipefail
expected=$1
shift
status=0
for file in "$@"; do
  [[ -r $file ]] || { echo "planted bugs: cannot read $file" >&2 && exit 1; }
  bugs=$(nm --demangle "$file" 2>/dev/null | sed -n 's/.*PlantedBugMark<\(.*\)>::mark.*/\1/p' | sort -u)
  found=none
  if [[ $bugs ]]; then found=some; fi
  printf 'planted bugs: %2d in %s\n' "$(grep -c . <<<"$bugs")" "${file##*/}"
  if [[ $found != "$expected" ]]; then
    printf 'planted bugs: error: found %s, expected %s:\n%s\n' "$found" "$expected" "$bugs" >&2
    status=1
  fi
done
exit "$status"
