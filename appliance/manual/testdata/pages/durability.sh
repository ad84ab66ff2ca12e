needs redis-cli
getent passwd memcache >/dev/null || useradd --system memcache

block 'panda serve --data'
for mode in 1 2 3; do
	start $mode
	await prints OK redis-cli set mode $mode
	if [ $mode = 2 ]; then signal=KILL status=137 stop; else stop; fi
	start $mode
	await prints $mode redis-cli get mode
	stop
done

start 4
await prints STORED memcache 'set a 0 0 1\r\nx'
stop
start 4
await shows '^x$' memcache 'get a'
stop
