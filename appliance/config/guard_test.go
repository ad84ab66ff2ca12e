package config

import "testing"

// TestRedisDoesNotBypassMemcacheLogin checks that Redis's default address does not expose memcache's items to clients without
// access.
func TestRedisDoesNotBypassMemcacheLogin(t *testing.T) {
	for text, served := range map[string]int{
		"":                                  1,
		"[memcache]\nauth_file = \"users\"": 0,
		"[memcache]\nsasl = true":           0,
		"[memcache]\nlisten = []\nunix_socket = \"s\"":            0,
		"[memcache]\nunix_socket = \"s\"":                         1,
		"[tls]\nenabled = true\ncertificate = \"c\"\nkey = \"k\"": 1,
		"[tls]\nenabled = true\ncertificate = \"c\"\nkey = \"k\"\nauthorities = \"a\"\nclient_certificates = \"required\"": 0,
		"[memcache]\nauth_file = \"users\"\n[redis]\nlisten = [\"localhost:6379\"]":                                        1,
		"[memcache]\nauth_file = \"users\"\n[redis]\nconfig = \"redis.conf\"":                                              1,
	} {
		c, exit := read(text)
		if exit != nil || len(c.Redis.Listeners) != served {
			t.Errorf("%s\n%v %v, want %d", text, c.Redis.Listeners, exit, served)
		}
	}
}
