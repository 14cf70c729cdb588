#!/bin/sh
# /opt/gfs/install: connects the tarball to a system with systemd. It creates the users, directories, settings and units,
# and links the programs. It keeps existing settings. After an upgrade, it restarts the services and replaces the mounts
# that still run the previous programs. `gfs-cli setup` and `gfs-cli restore` run it too.
set -eu
umask 022
PATH=$PATH:/usr/sbin:/usr/bin:/sbin:/bin
top=/opt/gfs

fail() {
  echo "$top/install: $2" >&2
  exit "$1"
}

# Some systems have a read-only /usr. The services do not need these links.
link() {
  mkdir -p "${2%/*}" 2>/dev/null && ln -sf "$1" "$2" 2>/dev/null || echo "warning: cannot create the link $2" >&2
}

[ $# = 0 ] || fail 2 "this command takes no arguments"
[ "$(id -u)" = 0 ] || fail 5 "this command changes the machine; run it with sudo"
[ -d /run/systemd/system ] || fail 1 "systemd is not running; start the programs in $top/bin with your own supervisor"
# The units in /etc would hide those of the package, and its upgrades would have no effect.
if [ -e /usr/bin/gfs-cli ] && [ "$(readlink -f /usr/bin/gfs-cli)" != "$(readlink -f $top/bin/gfs-cli)" ]; then
  fail 9 "another gfs is installed in /usr/bin; use that one, or remove its package first"
fi

mkdir -p /etc/gfs/mirror /etc/gfs/watch /etc/gfs/worker /etc/sysusers.d /etc/tmpfiles.d /etc/systemd/system
cp $top/share/gfs.sysusers /etc/sysusers.d/gfs.conf
cp $top/share/gfs.tmpfiles /etc/tmpfiles.d/gfs.conf
systemd-sysusers /etc/sysusers.d/gfs.conf
systemd-tmpfiles --create /etc/tmpfiles.d/gfs.conf
for name in master.toml chunkserver.toml; do
  [ -e /etc/gfs/$name ] || [ -L /etc/gfs/$name ] || cp $top/share/$name /etc/gfs/$name
done
# These are copies, because systemd may read the units before /opt is mounted. A link is a masked unit.
for unit in "$top"/share/units/*; do
  [ -L "/etc/systemd/system/${unit##*/}" ] || cp "$unit" /etc/systemd/system/
done
systemctl daemon-reload

for program in "$top"/bin/*; do link "$program" "/usr/local/bin/${program##*/}"; done
link $top/bin/gfs-mount /sbin/mount.fuse.gfs

if command -v bash >/dev/null; then
  bash $top/share/restart
else
  echo "warning: bash is missing; after an upgrade, restart the gfs services and mounts yourself" >&2
fi
