needs curl

block 'panda demo'
start 1
await shows 'Ctrl-C' cat "$log"
shows '<title>Panda' curl -s http://127.0.0.1:8088/
await shows "root has no password" curl -s http://127.0.0.1:8088/console/api/overview
stop
start 2
await shows 'Ctrl-C' cat "$log"
shows 'Linen lamp' panda sql 127.0.0.1:3308 -e 'SELECT name FROM shop.products WHERE id = 1'

block '/metrics'
run
for prefix in memcached_ redis_ mysql_ panda_requests_total panda_errors_total panda_connections panda_connection_limit \
	panda_request_duration_seconds panda_memory_bytes panda_mysql_ panda_persist_ panda_archive_ panda_cluster_; do
	expect "^$prefix"
done
stop

block 'rule_files'
needs "$PEERS/console/bin/promtool"
install_package
text >prometheus.yml
shows 'SUCCESS: [0-9]+ rules found' "$PEERS/console/bin/promtool" check config prometheus.yml
