package innodb

import "testing"

// An added index takes the spare page of a new file, so the emptied table needs a longer file.
func TestTruncateExtendsFileForAddedIndex(t *testing.T) {
	g := newRig(t)
	after := *g.r.Table()
	after.Name, after.Path = "other", "d/other"
	before := after
	before.Indexes = after.Indexes[:len(after.Indexes)-1]
	g.require(g.e.Create(&before, nil))
	g.require(g.e.Truncate(&after))
	g.require(checkFiles(g.e, &after))
}
