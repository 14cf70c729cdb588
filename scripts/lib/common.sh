# Shared by the scripts in this folder: where we are, how to fail, what to install, how to build. Sourced, not run.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
source scripts/lib/progress.sh

# A command prefix. With mimalloc on huge pages, clang needs less CPU time. The option's name depends on the version.
fast_malloc=(env LD_PRELOAD=libmimalloc.so MIMALLOC_LARGE_OS_PAGES=1 MIMALLOC_ALLOW_LARGE_OS_PAGES=1)

# Three lines: what failed, why, what to try.
die() {
  printf '%s: %s\n' "$(basename "$0")" "$1" >&2
  [ -z "${2:-}" ] || printf '  why: %s\n' "$2" >&2
  [ -z "${3:-}" ] || printf '  try: %s\n' "$3" >&2
  exit 1
}

as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi
}

# require_tools TOOL...: fails unless each of cmake, g++ and node that is named is recent enough.
require_tools() {
  local -A oldest=([cmake]=4.4 [g++]=16 [node]=26)
  local tool version
  for tool; do
    version=$("$tool" --version 2>/dev/null | grep -oP -m 1 '\d+(\.\d+)+' | tail -n 1) || true
    printf '%s\n' "${oldest[$tool]}" "${version:-0}" | sort --version-sort --check=quiet ||
      die "gfs needs $tool ${oldest[$tool]} or newer" "the PATH has ${version:+version }${version:-none}" \
        "install a current $tool, and put it first in the PATH; Debian's package is too old"
  done
}

releases() { grep -v '^#' scripts/lib/releases; }
last_release() { releases | tail -n 1; }

# package_names PACKAGE|@GROUP...: prints the names, with each group of scripts/packages expanded.
package_names() {
  local name
  for name; do
    case $name in
      @*) awk -v wanted="[${name#@}]" '/^\[/ { group = $0 } /^[a-z]/ && group == wanted' scripts/packages ;;
      *) echo "$name" ;;
    esac
  done | sort -u
}

missing_packages() {
  local package
  for package in $(package_names @programs "$@"); do
    dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'install ok installed' || echo "$package"
  done
}

apt_install() {
  as_root env DEBIAN_FRONTEND=noninteractive apt-get update &&
    as_root env DEBIAN_FRONTEND=noninteractive LC_ALL=C apt-get install -y --no-install-recommends "$@"
}

# install_packages [PACKAGE|@GROUP]...: installs what is missing of these and of the group @programs.
install_packages() {
  local missing log
  require_tools cmake
  missing=$(missing_packages "$@")
  [ -n "$missing" ] || return 0
  command -v apt-get >/dev/null || die "cannot install packages" "this is not a Debian system: apt-get is missing" \
    "install by hand the equivalents of: $(echo $missing)"
  if [ "$(id -u)" != 0 ] && ! sudo -n true 2>/dev/null; then
    die "cannot install packages" "neither root nor allowed to sudo without a password" \
      "as root: apt-get install $(echo $missing)"
  fi
  echo "Installing Debian packages:" $missing | fold -s -w 100 >&2
  log=$(mktemp)
  if ! with_progress "Installing" "$log" apt_install $missing; then
    tail -n 20 "$log" >&2
    die "apt-get could not install the packages" "its last lines are above; all of them are in $log" \
      "check the network and /etc/apt/sources.list (Debian 12 or 13), then run this again"
  fi
  rm -f "$log"
}

# build [-DNAME=VALUE]... PRESET [TARGET...]: configures and builds; the whole output is shown only when it fails. A new
# folder compiles in batches (cmake/batches.cmake), an old one as it did. What does not compile in a batch is tried file
# by file: then the error is the file's own, or it was the batch's and there is none. What scripts/run has left without
# tests gets them, unless an option says otherwise.
build() {
  local preset log options=()
  while [[ $1 = -D* ]]; do options+=("$1"); shift; done
  preset=$1
  shift
  log=$(mktemp)
  ! grep -q '^GFS_TESTS:.*=none' "build/$preset/CMakeCache.txt" 2>/dev/null || options=(-DGFS_TESTS=all "${options[@]}")
  [ "$preset" = dev ] || [ -e "build/$preset/CMakeCache.txt" ] || options+=(-DGFS_BATCHES=ON)
  configure "${options[@]}"
  if ! compile "$@" && ! compile_file_by_file "$@"; then
    grep -vE '^\[[0-9]+/[0-9]+\]' "$log" | tail -n 80 >&2
    die "building build/$preset failed" "see above; the whole log is $log"
  fi
  rm -f "$log"
}

# Parts of build, with its variables.
configure() {
  local stamp=build/$preset/configured began
  ! is_configured "$@" || return 0
  began=$(date +%s.%N)
  rm -f "$stamp"
  if ! cmake --preset "$preset" "$@" >"$log" 2>&1; then
    cat "$log" >&2
    die "configuring build/$preset failed" "see above"
  fi
  configuration "$@" >"$stamp"
  touch --date="@$began" "$stamp"  # a source that has changed meanwhile is newer
}
# The paths are included, because the build files name them: a copy of the checkout would build the original.
configuration() { echo "$*" && realpath . "$(command -v cmake)" && cksum "build/$preset/CMakeCache.txt"; }
# Configuring reads all sources to form the batches, which takes longer than a build that has nothing to do.
is_configured() {
  [ -e "$stamp" ] && [ -e "build/$preset/build.ninja" ] && [ "$(<"$stamp")" = "$(configuration "$@" 2>&1)" ] &&
    [ -z "$(find . -xdev \( -path ./build -o -path ./.git -o -path ./gfs-data \) -prune -o -newer "$stamp" \
      \( -name '*.cc' -o -name '*.h' -o -name 'CMake*' -o -path './cmake/*' \) -print -quit)" ]
}
compile() {
  with_progress "Building build/$preset" "$log" "${fast_malloc[@]}" NINJA_STATUS='[%f/%t] ' \
    cmake --build --preset "$preset" --parallel "$(compile_jobs)" ${1:+--target "$@"}
}
# One job for each core, if the memory allows it: a batch needs up to 3 GiB, or 6 GiB with sanitizers.
compile_jobs() {
  local gib=3
  [[ ! ${preset:-} =~ ^(asan|tsan|fuzz)$ ]] || gib=6
  awk -v cores="$(nproc)" -v gib=$gib \
    '/^MemTotal:/ { fit = int($2 / gib / 2^20); print (fit < 1 ? 1 : fit < cores ? fit : cores) }' /proc/meminfo
}
compile_file_by_file() {
  grep -q '^GFS_BATCHES:.*=ON' "build/$preset/CMakeCache.txt" || return 1
  grep -m 1 'error:' "$log" >&2 || true
  echo "build/$preset does not compile in batches; trying file by file" >&2
  configure -DGFS_BATCHES=OFF
  compile "$@" && return
  log=/dev/null configure -DGFS_BATCHES=ON  # the batches were not the cause
  return 1
}

# build_commit COMMIT: builds the programs of an earlier commit, once, in build/commits/COMMIT/build/release/bin.
build_commit() {
  local tree=build/commits/$1 programs=(gfs-master gfs-chunkserver gfs-cli)
  [ ! -e "$tree/built" ] || return 0
  echo "== building $1" >&2
  check_out "$1"
  [ ! -d "$tree/client_cli/mount" ] || programs+=(gfs-mount)
  [ ! -d "$tree/client_cli/s3" ] || programs+=(gfs-s3)
  (cd "$tree" && build release "${programs[@]}")
  touch "$tree/built"
}

# check_out COMMIT: puts its sources into build/commits/COMMIT, and installs what they need to be configured.
check_out() {
  install_packages git @test-programs libbenchmark-dev
  git cat-file -e "$1" || die "this clone does not have the commit $1" "" "git fetch --unshallow"
  [ -d "build/commits/$1" ] || git clone --quiet --no-checkout . "build/commits/$1"
  git -C "build/commits/$1" checkout --quiet --detach "$1"
}
