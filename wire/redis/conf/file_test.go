package conf

import "testing"

// TestServeIgnoresMissingDir checks that `panda serve` accepts a redis.conf whose dir does not exist on this machine.
func TestServeIgnoresMissingDir(t *testing.T) {
	text := []byte("\ufeffdir /no/such/folder\r\ntimeout 7\r\n")
	if err := New().Read("redis.conf", text); err == nil {
		t.Error("redis-server mode accepted a missing directory")
	}
	s := New()
	s.Beside = true
	if err := s.Read("redis.conf", text); err != nil || s.Int("timeout") != 7 {
		t.Errorf("%v, timeout %d", err, s.Int("timeout"))
	}
}
