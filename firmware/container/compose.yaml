# Three nodes that form one cluster, with memcache, Redis and MySQL. docs/containers.md shows how to
# create the folder "secrets". The nodes' settings are in compose.toml.
name: panda

x-node: &node
  image: panda
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  stop_grace_period: 60s # a stopping node hands its data over
  environment:
    MYSQL_ROOT_PASSWORD_FILE: /run/secrets/mysql
    PANDA_MYSQL_VERSION: "8.4"
  secrets: [cluster, memcache, mysql, redis]

services:
  panda-0:
    <<: *node
    hostname: panda-0
    command: [serve, "--cluster-listen=panda-0:21211"]
    volumes: ["panda-0:/var/lib/panda", "./compose.toml:/etc/panda/panda.toml:ro"]
    ports: ["127.0.0.1:11211:11211", "127.0.0.1:6379:6379", "127.0.0.1:3306:3306"]
  panda-1:
    <<: *node
    hostname: panda-1
    command: [serve, "--cluster-listen=panda-1:21211"]
    volumes: ["panda-1:/var/lib/panda", "./compose.toml:/etc/panda/panda.toml:ro"]
    ports: ["127.0.0.1:11212:11211", "127.0.0.1:6380:6379", "127.0.0.1:3307:3306"]
  panda-2:
    <<: *node
    hostname: panda-2
    command: [serve, "--cluster-listen=panda-2:21211"]
    volumes: ["panda-2:/var/lib/panda", "./compose.toml:/etc/panda/panda.toml:ro"]
    ports: ["127.0.0.1:11213:11211", "127.0.0.1:6381:6379", "127.0.0.1:3308:3306"]

volumes:
  panda-0:
  panda-1:
  panda-2:

secrets:
  cluster: {file: secrets/cluster}
  memcache: {file: secrets/memcache}
  mysql: {file: secrets/mysql}
  redis: {file: secrets/redis}
