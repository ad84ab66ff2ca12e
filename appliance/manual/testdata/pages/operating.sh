needs redis-cli curl
address 10.0.0.5 db1

block '--write-config'
run
grep -q '^\[memcache\]' panda.toml

block 'memory.limit'
text >panda.toml
spawn panda serve --data panda-data --mysql --mysql-listen '*'
server=$started
await prints ok curl -s http://127.0.0.1:8088/healthz
shop | panda sql # /healthz waits for MySQL
shows 'limit_maxbytes 4294967296' memcache stats 11211 10.0.0.5
shows 'idle_timeout 600' memcache 'stats settings'

block 'panda.items'
prints STORED memcache 'set session:7 0 0 5\r\nhello'
redis-cli rpush queue a b c
shows '^0x73657373696f6e3a37,0x68656c6c6f,' sql "$(text)"
shows '^list,1,3' sql "$(text)"

block 'panda sql db1'
sql "GRANT ALL ON shop.* TO shop IDENTIFIED BY 'secret'"
converse 1
answer '[Pp]assword' 'secret\n'
answer '> ' 'SELECT COUNT(*) FROM shop.orders;\r'
answer '4096' ''
answer '' 'quit\r'
finish
stop $server
run 2
expect '^1,cfcd208495d565ef66e7dff9f98764da'
