package main

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// TestGenericsAreNotCompiledAgain checks the rule of package syncmap on wire/mysql, which reaches all
// types of a SQL session.
func TestGenericsAreNotCompiledAgain(t *testing.T) {
	testenv.LongOnly(t)
	for _, c := range []struct{ method, user string }{
		{"github.com/google/btree.(*node[", "./disk/memory"},
		{"internal/sync.(*HashTrieMap[", "./internal/syncmap"},
	} {
		if !bytes.Contains(objectFile(t, c.user), []byte(c.method)) {
			t.Errorf("%s has no %s, so this test proves nothing", c.user, c.method)
		}
		if bytes.Contains(objectFile(t, "./wire/mysql"), []byte(c.method)) {
			t.Errorf("wire/mysql compiles %s again", c.method)
		}
	}
}

func objectFile(t *testing.T, dir string) []byte {
	list := exec.Command("go", "list", "-trimpath", "-export", "-f", "{{.Export}}", dir)
	list.Dir, list.Env = testenv.Root(t), append(os.Environ(), "CGO_ENABLED=0")
	path, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	object, err := os.ReadFile(strings.TrimSpace(string(path)))
	if err != nil {
		t.Fatal(err)
	}
	return object
}
