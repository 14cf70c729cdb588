# machine.sh NAME: runs the master and the chunkserver of one machine. Every start of every machine uses the same command
# lines, and they never create a cluster. A daemon ignores the token once it has its key.
set -eu
name=$1
cd /var/lib/gfs

trap 'exit 0' TERM INT
[ -e token ] || echo "The volume of $name is empty. Waiting for \`create\`, or for \`replace $name\` if the cluster exists." >&2
until [ -e token ]; do sleep 1; done

# The daemons advertise the machine's name, because a container's address may change at each start.
export LD_PRELOAD=libtcmalloc_minimal.so.4
gfs-master --data /var/lib/gfs/master --listen 0.0.0.0:7500 --advertise "$name:7500" --join "$(cat token)" &
master=$!
gfs-chunkserver --data /var/lib/gfs/chunks --listen 0.0.0.0:7510 --advertise "$name:7510" --join "$(cat token)" \
  --rack "$name" &
chunkserver=$!

# If one daemon exits, the other is stopped too, and the runtime restarts the container.
trap 'kill $master $chunkserver 2>/dev/null || true; wait' EXIT
while kill -0 $master 2>/dev/null && kill -0 $chunkserver 2>/dev/null; do sleep 1; done
exit 1
