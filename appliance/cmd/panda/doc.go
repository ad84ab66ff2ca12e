// Command panda is Panda Bear Database: one binary that replaces memcached, Redis and MySQL.
//
// When it is started under the name of an original, through a symlink, it accepts that program's
// flags:
//
//	ln -s panda memcached && ./memcached -m 1024 -l 127.0.0.1
//
// See appliance/cli for the commands.
package main
