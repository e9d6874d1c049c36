# Messages of ./dev. They go to stderr, because scripts read the results on stdout. Sourced by ./dev, which
# sets $root.

say() { printf 'dev: %s\n' "$*" >&2; }

# fail MESSAGE [NEXT_STEP...]: prints the error, and what to do on further lines. Exits.
fail() {
  printf 'dev: error: %s\n' "$1" >&2
  shift
  local line
  for line in "$@"; do printf '     %s\n' "$line" >&2; done
  exit 1
}

# with_progress WHAT LOG COMMAND...: runs the command. Without a terminal, it prints the elapsed time and the last line
# of LOG every 30 seconds.
with_progress() {
  local what=$1 log=$2 begun=$SECONDS status=0 reporter
  shift 2
  if [[ -t 2 ]]; then
    "$@"
    return
  fi
  # The loop ends when its input is closed, which also happens if ./dev is killed.
  exec {reporter}> >(
    until read -r -t "${WARREN_PROGRESS_SECONDS:-30}" || (($? <= 128)); do
      say "$what, $((SECONDS - begun)) s so far$(tail -n 1 "$log" | cut -c 1-100 | sed 's/^/: /')"
    done
  )
  "$@" {reporter}>&- || status=$?
  exec {reporter}>&-
  return "$status"
}

to_file() { "${@:2}" >"$1" 2>&1; }

# quietly LOG_NAME COMMAND...: shows the command's output on a terminal. Otherwise writes it to
# build/logs/LOG_NAME.log, reports progress, and shows the output only if the command fails.
quietly() {
  local name=$1 log="$root/build/logs/$1.log"
  shift
  if [[ -t 2 ]]; then
    "$@" >&2
    return
  fi
  mkdir -p "$root/build/logs"
  if ! with_progress "$name" "$log" to_file "$log" "$@"; then
    cat "$log" >&2
    say "the output above is in ${log#"$root"/}"
    return 1
  fi
}

# distance A B: prints the edit distance of two words.
distance() {
  local a=$1 b=$2 i j cost best
  local -a above row
  for ((j = 0; j <= ${#b}; ++j)); do above[j]=$j; done
  for ((i = 1; i <= ${#a}; ++i)); do
    row=("$i")
    for ((j = 1; j <= ${#b}; ++j)); do
      cost=1
      [[ ${a:i-1:1} == "${b:j-1:1}" ]] && cost=0
      best=$((above[j - 1] + cost))
      ((above[j] + 1 < best)) && best=$((above[j] + 1))
      ((row[j - 1] + 1 < best)) && best=$((row[j - 1] + 1))
      row[j]=$best
    done
    above=("${row[@]}")
  done
  echo "${above[${#b}]}"
}

# nearest WORD CANDIDATE...: prints the candidate that is most similar to WORD, if any is similar.
nearest() {
  local word=$1 candidate score best='' best_score=999
  shift
  for candidate in "$@"; do
    score=$(distance "$word" "$candidate")
    if ((score < best_score)); then
      best=$candidate
      best_score=$score
    fi
  done
  # If more than half of the word differs, it is not a typing error.
  if ((best_score * 2 <= ${#word})); then echo "$best"; fi
}
