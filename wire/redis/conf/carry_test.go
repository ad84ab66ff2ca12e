package conf

import (
	"maps"
	"path/filepath"
	"testing"
)

// A password that was saved and is later rotated in the file must not survive an upgrade.
func TestRewriteEndsRuntimeChanges(t *testing.T) {
	s := New()
	s.File = filepath.Join(t.TempDir(), "redis.conf")
	changes := map[string]string{"requirepass": "old"}
	if s.Carry(changes); !maps.Equal(s.RuntimeChanges(), changes) {
		t.Errorf("before: %v", s.RuntimeChanges())
	}
	if err := s.Rewrite(nil); err != nil || len(s.RuntimeChanges()) > 0 {
		t.Errorf("after: %v, %v", s.RuntimeChanges(), err)
	}
}
