# admin.sh create | replace NAME: puts tokens and keys into the volumes, where the other containers wait for them.
set -eu
umask 077
config=$HOME/.config/gfs

fail() {
  echo "$2" >&2
  exit "$1"
}

is_empty() { ! ls -A "$1" | grep -qvx 'lost+found'; }

set_up_gateway() {
  token=$(gfs-cli --quiet key invite --name gateway --role reader --path /s3)
  cp "$config/s3.secret" /volumes/gateway/
  gfs-cli --quiet --key /volumes/gateway/key join "$token"
}

create() {
  mkdir -p "$config"
  # Any volume that is left shows that there is a cluster, even if the first machine has lost its own.
  for volume in "$config" /volumes/*; do
    is_empty "$volume" || fail 9 "The cluster exists already: $volume is not empty. For a lost volume, use \`replace NAME\`.
To delete the cluster with all its data, run \`docker compose down --volumes\`."
  done
  data=/volumes/machine1/master
  gfs-master --data $data --listen 127.0.0.1:7500 --advertise machine1:7500 --format --keys &
  master=$!
  until [ -e $data/key ]; do
    kill -0 $master
    sleep 1
  done
  cp $data/admin.key "$config/key"

  first=$(gfs-cli --quiet machine invite machine1 --for 30d)
  second=$(gfs-cli --quiet machine invite machine2 --master --for 30d)
  third=$(gfs-cli --quiet machine invite machine3 --master --for 30d)
  access_key=$(gfs-cli --quiet s3 key add apps)
  set_up_gateway
  kill $master
  wait $master
  rm $data/admin.key

  give_token machine1 "$first"
  give_token machine2 "$second"
  give_token machine3 "$third"
  echo "$access_key"
}

give_token() {
  echo "$2" >"/volumes/$1/token.new"
  sync "/volumes/$1/token.new"
  mv "/volumes/$1/token.new" "/volumes/$1/token"
}

replace() {
  [ $# = 1 ] && ls /volumes | grep -qFx -- "$1" || fail 2 "Name one of: $(ls /volumes | xargs)"
  [ ! -e "/volumes/$1/token" ] && [ ! -e "/volumes/$1/key" ] ||
    fail 9 "The volume of $1 is in use. To replace it, remove its container and its volume first."
  if [ "$1" = gateway ]; then
    gfs-cli --quiet key revoke gateway || [ $? = 3 ]  # an interrupted attempt may have revoked it
    set_up_gateway
  else
    token=$(gfs-cli machine replace "$1" --for 30d)
    give_token "$1" "$token"
  fi
}

"$@"
