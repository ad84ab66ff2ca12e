needs make go redis-cli mysql
cd /src

block 'make run'
start
patience=600 await query 'SELECT 1'
server=$started

block 'redis-cli set greeting'
run 1-2
expect '^hello'
run 3
expect '^greeting\s+hello$'
run 4
listening 8088
status=130 stop $server # make dies of the signal
await bash -c '! pgrep -x panda'

block '--mysql-version 8.4'
start
await shows '^8\.4\.' query 'SELECT VERSION()'
stop

skip 'make test' 'this test is a part of it'
