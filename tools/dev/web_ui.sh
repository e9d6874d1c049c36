# ./dev ui: the web UI's checks, stories, pictures and speed. Sourced by ./dev.

ui_help() {
  cat <<'HELP'
usage: ./dev ui test [NAME]     check types and format, run the unit tests, then play the user stories, or
                                those whose names contain NAME, against a cluster of three nodes
       ./dev ui test --or-skip  the same. Succeeds with a message if Node.js, npm or Chromium cannot be
                                installed
       ./dev ui test --failed   play only the groups of stories that have failed in the previous run
       ./dev ui shots [NAME]    take screenshots of every page, or of those whose names contain NAME:
                                build/ui/shots
       ./dev ui bench [QUEUES [CONNECTIONS]]
                                measure the UI with 10,000 queues and 5,000 connections:
                                  ui.first_paint.ms      time until the first paint
                                  ui.content.ms          time until the page shows its data
                                  ui.update_script.ms    scripting per update; updates come every 5 seconds
                                  ui.ten_dashboards.cpu  CPU use of all nodes for ten open overview pages
       ./dev ui dev [API]       serve the UI from its sources, with the API of a node that runs
                                (http://127.0.0.1:15672)
       ./dev ui format          format the sources

They need Node.js 26 and npm. All but dev and format also need Chromium, on PATH or in CHROMIUM.
HELP
}

# lacks_web_ui PRESET: management/ui/tools/bundle.sh writes an empty list if Node.js, npm or its registry are not available.
lacks_web_ui() { grep -qs 'UiFiles() { return {}; }' "$root/build/$1/management/ui/ui_files.cc"; }

# retry_web_ui PRESET: makes the next build try again to include the UI.
retry_web_ui() { if lacks_web_ui "$1"; then rm "$root/build/$1/management/ui/ui_files.cc"; fi; }

ui_packages() {
  ensure_packages
  if [[ ${1:-} == chromium && -z ${CHROMIUM:-} ]] && ! command -v chromium >/dev/null; then install_packages chromium; fi
  if ! quietly npm-ui sh "$root/management/ui/tools/packages.sh" all; then
    fail "npm could not install the packages of the web UI; the lines above say why"
  fi
}

# run_ui SCRIPT ARGUMENTS...: runs a script of management/ui/test with the programs of the preset.
run_ui() {
  build "$preset" warrend warrenctl
  (cd "$root" && node "management/ui/test/$1" "$root/build/$preset/bin/warrend" "${@:2}")
}

command_ui() {
  local what=${1:-help}
  if (($# > 0)); then shift; fi
  case $what in
    test)
      if [[ ${1:-} == --or-skip ]]; then
        shift
        if ! (ui_packages chromium); then
          say "skipped the tests of the web UI: the lines above say what is missing"
          return
        fi
      fi
      ui_packages chromium
      (cd "$root/management/ui" && npm run --silent check) || fail "the web UI's sources have the faults above"
      run_ui run.mjs "$@"
      ;;
    shots)
      ui_packages chromium
      run_ui shots.mjs "$root/build/ui/shots" "$@"
      say "the pictures are in build/ui/shots"
      ;;
    bench)
      ui_packages chromium
      run_ui bench.mjs "$@"
      ;;
    dev)
      ui_packages
      exec node "$root/management/ui/tools/serve.mjs" "$@"
      ;;
    format)
      ui_packages
      cd "$root/management/ui" && exec npm run --silent format
      ;;
    help | -h | --help) ui_help ;;
    *) fail "there is no 'ui $what'" "./dev ui help" ;;
  esac
}
