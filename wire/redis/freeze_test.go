package redis

import "testing"

func TestFrozenConfiguration(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	r.server.FreezeConfiguration(true)
	for _, words := range [][]string{{"config", "set", "timeout", "7"}, {"acl", "setuser", "a"}, {"acl", "deluser", "a"}, {"acl", "load"}, {"replicaof", "no", "one"}, {"slaveof", "no", "one"}, {"failover"}} {
		c.expect("-ERR The server is being upgraded; connect again and repeat the command", words...)
	}
	c.expect("+OK", "set", "a", "1")
	r.server.FreezeConfiguration(false)
	c.expect("+OK", "config", "set", "timeout", "7")
}
