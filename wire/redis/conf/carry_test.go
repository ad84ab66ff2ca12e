package conf

import (
	"maps"
	"path/filepath"
	"testing"
)

// If a password is saved to the file and later changed there, an upgrade must not keep the old password. An upgrade
// must keep a promotion to master, because the command line still names the former master.
func TestRewriteEndsRuntimeChanges(t *testing.T) {
	s := New()
	s.File = filepath.Join(t.TempDir(), "redis.conf")
	s.BeginArguments()
	if err := s.Read("the command line", []byte("slaveof 127.0.0.1 1")); err != nil {
		t.Fatal(err)
	}
	changes := map[string]string{"requirepass": "old", "replicaof": ""}
	if s.Carry(changes); !maps.Equal(s.RuntimeChanges(), changes) {
		t.Errorf("before: %v", s.RuntimeChanges())
	}
	if err := s.Rewrite(nil); err != nil || !maps.Equal(s.RuntimeChanges(), map[string]string{"replicaof": ""}) {
		t.Errorf("after: %v, %v", s.RuntimeChanges(), err)
	}
}
