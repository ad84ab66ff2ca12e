package appliance

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

func TestFailedStartPutsFunctionsBack(t *testing.T) {
	redis, password := ports.Address(t), filepath.Join(t.TempDir(), "password")
	set := []string{"memory.file", filepath.Join(t.TempDir(), "memory"), "memory.limit", "16MB", "redis.listen", redis}
	n := startSettings(t, set...)
	wantReply(t, redistest.Connect(t, "tcp", redis), "lib", "function", "load", "#!lua name=lib\nredis.register_function('f', function() end)")
	c := n.config
	n.saveAtEnd()
	end(t, n)
	c.Secure.RedisPasswordFile = password
	if _, err := New(t.Context(), c, n.log, nil); err == nil || !strings.Contains(err.Error(), password) {
		t.Fatalf("without the password file: %v", err)
	}
	if n = startSettings(t, set...); !n.store.Restart().Restored || len(n.redis.server.Functions()) != 1 {
		t.Errorf("restored: %t, with the functions %q", n.store.Restart().Restored, n.redis.server.Functions())
	}
}
