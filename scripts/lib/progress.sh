# Shows the progress of apt-get and ninja. Sourced by common.sh.

# with_progress TITLE LOG COMMAND...: runs the command with its output in LOG, and returns its status. On a terminal, one
# line on stderr is updated every second. Otherwise a line is added every 20 s. A quick command prints nothing.
with_progress() {
  "${@:3}" </dev/null 2>&1 | tee "$2" | show_progress "$1" >&2
}

show_progress() {
  local began=$SECONDS due=$((SECONDS + 2)) step=starting shown=false line interval=20 format='%s\n'
  if [ -t 1 ] && [ "${TERM:-dumb}" != dumb ]; then interval=1 format='\r\033[K%.79s'; fi
  while read -r -t 1 line || [ $? -gt 128 ]; do
    if [[ $line =~ ^\[([1-9][0-9]*)/([0-9]+)\] ]]; then
      step="${BASH_REMATCH[1]} of ${BASH_REMATCH[2]} steps done"
    elif [[ $line =~ ^Get: ]]; then
      step=downloading
    elif [[ $line =~ ^(Unpacking|Setting\ up)\ [^\ :]+ ]]; then
      step=${BASH_REMATCH[0],}
    fi
    ((SECONDS >= due)) || continue
    printf "$format" "$1: $step ($(minutes_and_seconds $((SECONDS - began))))"
    due=$((SECONDS + interval)) shown=true
  done
  ! $shown || printf "${format%\\n}\n" "$1: ended after $(minutes_and_seconds $((SECONDS - began)))"
}

minutes_and_seconds() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }
