#!/usr/bin/env bash
# The scheduled backup: adds a series to TARGET, deletes the series that neither KEEP nor KEEP_FOR needs, and
# verifies the others.
set -euo pipefail
tls=(--tls-ca-cert-file "$ADMIN_TLS/ca.crt" --tls-cert-file "$ADMIN_TLS/tls.crt" --tls-key-file "$ADMIN_TLS/tls.key")
key=()
if [[ -v KEY_FILE ]]; then key=(--key-file "$KEY_FILE"); fi
keep=(--keep "$KEEP")
if [[ -n ${KEEP_FOR:-} ]]; then keep+=(--keep-for "$KEEP_FOR"); fi

status=$(warrenctl "${tls[@]}" standby status --formatter json)
if [[ ${ON_STANDBY:-} != true && $status =~ \"role\":\ ?\"standby\" ]]; then
  echo "This site is the standby. The active site writes the backups."
  exit
fi
warrenctl "${tls[@]}" backup "$TARGET" "${keep[@]}" "${key[@]}"
warrenctl verify_backup "$TARGET" "${key[@]}"
