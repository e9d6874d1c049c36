#!/usr/bin/env bash
# Writes the program files of the package warren-chaos: lay_out_chaos.sh BIN ROOT
# BIN is the folder with the built programs; ROOT stands for /.
set -euo pipefail
umask 022
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
mkdir -p "$2/usr/bin" "$2/usr/lib/warren/chaos"
folder=$(cd "$2/usr/lib/warren/chaos" && pwd)
(cd "$here/../.." && find chaos/hosts tests/__init__.py tests/harness ! -name '*_test.py' \
  \( -name '*.py' -o -name '*.toml' -o -name '*.css' \) -exec cp --parents --no-preserve=mode -t "$folder" {} +)
install -m 644 "$1"/warren-{wall-clock,disk-faults}.so "$folder/chaos/hosts"
install -m 755 "$here/warren-chaos" "$folder"
ln -s ../lib/warren/chaos/warren-chaos "$2/usr/bin/warren-chaos"
