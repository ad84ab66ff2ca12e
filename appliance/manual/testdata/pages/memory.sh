# The page has no commands. This checks its rule for sizing a cache, apart from the shared pages of the binary.
for limit in 64 256 1024; do
	spawn panda memcached -u nobody -t 2 -m $limit
	listening 11211
	awk -v n=$((limit * 1500)) 'BEGIN { for (i = 0; i < n; i++) printf "set key%d 0 0 1000 noreply\r\n%1000d\r\n", i, i; print "quit\r" }' | nc 127.0.0.1 11211
	shows 'STAT evictions [1-9]' memcache stats
	grep -E 'RssAnon' /proc/$started/status
	awk -v limit=$limit '/^RssAnon/ { kb += $2 } END { exit kb / 1024 > limit * 1.01 + 16 }' /proc/$started/status
	stop
done
