# Finds Debian's libraries and their licence notices, for scripts/wheel and scripts/bundle. Sourced after common.sh.
# The caller sets `root` (the root directory with the libraries), `machine` (see machine_of) and `licenses` (a directory).

# machine_of FILE: prints the architecture of a program or library, as `uname -m` does.
machine_of() {
  case $(readelf --file-header "$1" | sed -n 's/^ *Machine: *//p') in
    *X86-64) echo x86_64 ;;
    AArch64) echo aarch64 ;;
    *) die "$1 is not built for amd64 or arm64" ;;
  esac
}

# copy_stripped FILE COPY
copy_stripped() {
  local strip=strip
  [ "$machine" = "$(uname -m)" ] || strip=$machine-linux-gnu-strip
  "$strip" --strip-unneeded -o "$2" "$1"
}

# find_library SONAME USER: prints the path of Debian's library that USER needs. ldconfig points the link SONAME at the
# newest version, which may come from elsewhere, such as the libstdc++ of a newer GCC.
find_library() {
  local link
  link=$(find "$root"/{usr/,}lib/"$machine"-linux-gnu/ -maxdepth 1 -name "$1" -print -quit 2>/dev/null | grep .) ||
    die "$2 needs $1, which is not in $root"
  if [ "$root" != / ]; then  # that root has only Debian's files, and no package database
    echo "$link"
  else
    packaged_library "$(basename "$(realpath "$link")")" || packaged_library "$1.*" ||
      die "$2 needs $1, which is not from a Debian package" "$link is $(realpath "$link")" "install Debian's package"
  fi
}

# packaged_library PATTERN: prints the path of a library with such a name that belongs to a Debian package.
packaged_library() {
  { dpkg-query --search /{usr/,}lib/"$machine"-linux-gnu/"$1" 2>/dev/null || true; } | sed -n '1s/.*: //p' | grep .
}

# copy_license PACKAGE: copies the package's copyright file, and the licences that it refers to.
copy_license() {
  local name
  cp "/usr/share/doc/$1/copyright" "$licenses/$1.copyright"
  for name in $(grep -oP 'common-licenses/\K[\w.-]*\w' "$licenses/$1.copyright" | sort -u || true); do
    [ ! -e "/usr/share/common-licenses/$name" ] || cp "/usr/share/common-licenses/$name" "$licenses/$name"
  done
}

# add_package_license PACKAGE FILE: also records how to get the source of FILE.
add_package_license() {
  local changelog=$root/usr/share/doc/$1/changelog.Debian.gz source
  copy_license "$1"
  if [ "$root" != / ] && [ -e "$changelog" ]; then  # that root has no package database, and may have other versions
    source=$(zcat "$changelog" | sed -n '1s/ (\([^)]*\)).*/=\1/p')
  else
    source=$(dpkg-query --show --showformat='${Architecture} ${source:Package}=${source:Version}\n' "$1" |
      sed -nE "s/^(all|$(dpkg --print-architecture)) //p")
  fi
  echo "$2: apt-get source $source" >>"$licenses/SOURCES"
}

# add_library_licenses SONAME...: the same for the packages of these libraries.
add_library_licenses() {
  local owners name package
  owners=$(dpkg-query --search "${@/#/*-linux-gnu/}") || die "a library has no Debian package on this machine" "see above"
  for name; do
    package=$(awk -F: -v file="-linux-gnu/$name" 'substr($0, length($0) - length(file) + 1) == file { print $1; exit }' <<<"$owners")
    add_package_license "$package" "$name"
  done
}

# add_compiled_in_licenses [PACKAGE]...: copies the notices of the code that is compiled into libgfs, and of these packages.
add_compiled_in_licenses() {
  local package
  for package in libspdlog-dev cppzmq-dev nlohmann-json3-dev libtomlplusplus-dev "$@"; do
    copy_license "$package"
  done
}
