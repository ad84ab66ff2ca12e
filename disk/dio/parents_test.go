package dio

import (
	"path/filepath"
	"slices"
	"testing"
)

// Every folder that gains an entry is synced.
func TestChangedParents(t *testing.T) {
	at := t.TempDir()
	root := filepath.Join(at, "a", "b", "c")
	if got, want := changedParents(root), []string{filepath.Join(at, "a", "b"), filepath.Join(at, "a"), at}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	if _, err := Folder(root); err != nil {
		t.Fatal(err)
	}
	if got, want := changedParents(root), []string{filepath.Join(at, "a", "b")}; !slices.Equal(got, want) {
		t.Errorf("for an existing folder: %q, want %q", got, want)
	}
}
