needs openssl

skip 'docker load' 'needs Docker; firmware/container tests the archive'
skip 'docker run' 'needs Docker; firmware/container runs each server in the root file system of the image'

block 'mkdir -m 700 secrets'
run

# The Compose file's settings accept these secrets, and a node forms its cluster without an operator.
mkdir -p /run/secrets
cp secrets/* /run/secrets
sed -e 's/^cluster.peers = .*/cluster.peers = ["127.0.0.1:21211"]/' /src/firmware/container/compose.toml >panda.toml
export PANDA_CONTAINER=1 MYSQL_ROOT_PASSWORD_FILE=/run/secrets/mysql
spawn panda serve --cluster-listen 127.0.0.1:21211 --set cluster.tls=on
await panda healthcheck
echo "root:$(cat secrets/mysql)" >login
shows 42 panda sql --login login -e 'SELECT 6 * 7'
stop

skip 'docker compose up' 'needs Docker and Kubernetes; firmware/container runs both files in namespaces'
