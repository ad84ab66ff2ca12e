package appliance

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"testing"
)

// TestStoreRecreationFails checks that a closed store is not used again if creating its replacement fails.
func TestStoreRecreationFails(t *testing.T) {
	folder := t.TempDir()
	n, err := build(t, "-m 16 -t 1 -p -1 -l 127.0.0.1 -e "+filepath.Join(folder, "memory"))
	if err != nil {
		t.Fatal(err)
	}
	n.net.Stop(context.Background())
	n.config.MemoryFile = filepath.Join(folder, "none", "memory")
	if err := n.reopenStore(); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("recreating the store in a missing folder: %v", err)
	}
	n.saves = true
	n.putBackAtEnd()
	if err := n.closeStore(); err != nil {
		t.Errorf("stopping a node without a store: %v", err)
	}
}

// TestClosedStoreIsGone checks that stopping a node twice does not touch freed memory.
func TestClosedStoreIsGone(t *testing.T) {
	n, err := build(t, "-m 16 -t 1 -p -1 -l 127.0.0.1 -e "+filepath.Join(t.TempDir(), "memory"))
	if err != nil {
		t.Fatal(err)
	}
	n.saveAtEnd()
	if err := n.Stop(context.Background()); err != nil {
		t.Fatal(err)
	}
	n.putBackAtEnd()
	if err := n.closeStore(); err != nil || n.store != nil {
		t.Errorf("closed again: %v, store %v", err, n.store)
	}
}
