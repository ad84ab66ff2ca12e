needs redis-cli memcached

block '-e /dev/shm'
start
await prints STORED memcache 'set a 0 0 4\r\nwarm'
signal=USR1 stop
start
await shows '^warm$' memcache 'get a'
signal=TERM stop
start
await prints END memcache 'get a'
stop

block 'memory.file'
install_package
run
redis-cli set a warm
systemctl restart panda
prints warm redis-cli get a

# systemd must also wait for the process that an upgrade has started, and must outlast one that fails.
printf '#!/bin/sh\nexit 3\n' | install -m 755 /dev/stdin /usr/local/bin/broken
refused 'exited' panda upgrade --binary /usr/local/bin/broken
redis-cli config set timeout 77
panda upgrade
panda upgrade
shows '^77$' redis-cli config get timeout
systemctl restart panda
prints warm redis-cli get a
