# gateway.sh: runs the S3 gateway, as soon as its volume has a key.
set -eu
cd /var/lib/gfs

trap 'exit 0' TERM INT
[ -e key ] || echo "The gateway has no key. Waiting for \`create\`, or for \`replace gateway\` if the cluster exists." >&2
until [ -e key ]; do sleep 1; done
exec gfs-s3 --listen 0.0.0.0:7590 --key /var/lib/gfs/key --secret /var/lib/gfs/s3.secret
