spawn panda serve --data data --mysql --redis-listen 127.0.0.1:6379
await shows '^mysql ' panda status

block 'panda status --all'
run 1
expect '^Not secured$'
expect "^! MySQL's root has no password"
[ "$(wc -l <"$out")" -lt 24 ]
[ "$(wc -L <"$out")" -le 80 ]
run 2
expect '^loop +share'
run 3
expect '^\{"format":1,.*"open_doors":'
run 4
expect '^keys: '

block 'panda bench'
for command in 1 2 3; do
	run $command
	expect '^run +[1-9]'
done
stop
