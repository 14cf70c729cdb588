# Three machines with keys, and an S3 gateway. docs/operations/containers.md explains how to use them.
#
#   docker compose run --rm create      # once
#   docker compose up --detach
x-gfs: &gfs
  image: localhost/gfs:0.8.0
  read_only: true
  tmpfs: ["/tmp:mode=1777", "/var/tmp:mode=1777"]
  cap_drop: [ALL]

x-machine: &machine
  <<: *gfs
  restart: unless-stopped
  stop_grace_period: 1m

x-tool: &tool
  <<: *gfs
  profiles: [tools]
  # A new volume belongs to the image's user only after one of these has mounted it.
  depends_on: [machine1, machine2, machine3, gateway]
  volumes:
    - .:/example:ro,z
    - admin:/var/lib/gfs
    - machine1:/volumes/machine1
    - machine2:/volumes/machine2
    - machine3:/volumes/machine3
    - gateway:/volumes/gateway

services:
  machine1:
    <<: *machine
    command: [sh, /example/machine.sh, machine1]
    volumes: [".:/example:ro,z", "machine1:/var/lib/gfs"]
  machine2:
    <<: *machine
    command: [sh, /example/machine.sh, machine2]
    volumes: [".:/example:ro,z", "machine2:/var/lib/gfs"]
  machine3:
    <<: *machine
    command: [sh, /example/machine.sh, machine3]
    volumes: [".:/example:ro,z", "machine3:/var/lib/gfs"]

  gateway:
    <<: *machine
    command: [sh, /example/gateway.sh]
    environment: &masters
      GFS_MASTER: machine1,machine2,machine3
    volumes: [".:/example:ro,z", "gateway:/var/lib/gfs"]
    ports: ["127.0.0.1:7590:7590"]

  # gfs-cli with the admin key: docker compose run --rm cli status
  cli:
    <<: *gfs
    profiles: [tools]
    entrypoint: [gfs-cli]
    environment: *masters
    volumes: ["admin:/var/lib/gfs"]

  # Creates the cluster, and prints an S3 access key.
  create:
    <<: *tool
    entrypoint: [sh, /example/admin.sh, create]
    # The first master runs in this container for a moment.
    extra_hosts: ["machine1:127.0.0.1"]

  # After the loss of a volume: docker compose run --rm replace machine1
  replace:
    <<: *tool
    entrypoint: [sh, /example/admin.sh, replace]
    environment: *masters

volumes:
  admin:
  machine1:
  machine2:
  machine3:
  gateway:
