# Runs the phases of scripts/test, and records their results and times for summary.py. Sourced after common.sh.

# begin_phases DIRECTORY: sets $report, where the results of this run are kept.
begin_phases() {
  report=$PWD/$1
  rm -rf "$report"
  mkdir -p "$report"
  trap 'end_descendants $$' EXIT
}

# Background jobs ignore Ctrl-C, and a signal for the script alone reaches none of its phases.
end_descendants() {
  local child children=()
  read -r -a children 2>/dev/null <"/proc/$1/task/$1/children" || true
  [ "$1" = $$ ] || kill "$1" 2>/dev/null || true
  for child in "${children[@]}"; do end_descendants "$child"; done
}

# phase NAME COMMAND...: runs the command in a subshell. A failure is recorded, and does not end the script. Do not call
# this in a condition, where bash would ignore the errors inside the command; use has_passed afterwards.
phase() {
  local status TIMEFORMAT=$'%0R\t%0U\t%0S'
  echo "== $1" >&2
  printf '%s\t1\t0\t0\t0\n' "$1" >>"$report/phases"  # it counts as failed until a later line replaces this one
  set +e
  # The outer subshell keeps the CPU time of a background phase out of this one.
  (time { (set -e; "${@:2}") 2>&3 3>&-; }) 3>&2 2>"$report/$1.time"
  status=$?
  set -e
  printf '%s\t%s\t%s\n' "$1" $status "$(tail -n 1 "$report/$1.time")" >>"$report/phases"
}

# The same in the background. Its progress lines do not overwrite other output.
background_phase() { TERM=dumb phase "$@" & }

has_passed() { grep -q "^$1"$'\t0\t' "$report/phases"; }

# Gives the descendants of a process this script's priority, if that is permitted.
restore_priority() {
  local child children=()
  read -r -a children 2>/dev/null <"/proc/$1/task/$1/children" || true
  for child in "${children[@]}"; do
    as_root renice --priority "$(nice)" --pid "$child" &>/dev/null || true
    restore_priority "$child"
  done
}
