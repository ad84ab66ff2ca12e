package datadir

import (
	"bytes"
	"errors"
	"testing"

	"github.com/pandabeardb/panda/disk/disktest"
)

// FuzzRenameJournal checks that a journal is refused as damaged, or is exactly what its entries encode to.
func FuzzRenameJournal(f *testing.F) {
	j := RenameJournal{header: renameJournalHeader{"w", true}, renames: []journaledRename{{"a/t", "a/u", "1", []byte("x")}, {From: "a/v", To: "b/v"}}, isCommitted: true}
	whole := j.encode()
	for size := len(whole); size >= 0; size -= 5 {
		f.Add(whole[:size])
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		d := &Dir{disk: disktest.Folder{"journal": text}.FS()}
		j, err := d.readRenameJournal("journal")
		if err != nil && (!errors.Is(err, ErrStaleRecovery) || bytes.Equal(text, whole)) {
			t.Fatal(err)
		}
		if err == nil && (!bytes.Equal(j.encode(), text) || j.isCommitted != bytes.HasSuffix(text, []byte("\n"+commitLine))) {
			t.Fatalf("%q is read as %+v", text, j)
		}
	})
}
