package sql

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// Cascades can change a table while ALTER TABLE copies it. They reach a blocking copy through its own foreign keys, so it
// misses those of a key that the statement drops. The binary log would have the cascade before the ALTER TABLE, and a slave
// would keep a change that its master has lost. Personality.FavorsDDL and a cluster prevent such cascades by locks.

// dropsCascade reports whether the new definition lacks a foreign key that changes the table's rows.
func (p *alterPlan) dropsCascade() bool {
	return slices.ContainsFunc(p.outgoing, func(old disk.ForeignKey) bool {
		return (disk.Cascades(old.OnDelete) || disk.Cascades(old.OnUpdate)) && !slices.ContainsFunc(p.definition.Details.ForeignKeys, func(k disk.ForeignKey) bool {
			return k.Schema == old.Schema && k.Table == old.Table && k.OnDelete == old.OnDelete && k.OnUpdate == old.OnUpdate &&
				slices.Equal(k.Columns, old.Columns) && slices.Equal(k.References, old.References)
		})
	})
}

// countCascades returns a number that grows with each cascade to the old table that the copy can miss.
func (c *copyAlter) countCascades() uint64 {
	if counter, ok := c.source.Rows.(disk.CascadeCounter); ok && c.log == nil && c.session.client.replicator == nil && c.dropsCascade() {
		return counter.CountCascades()
	}
	return 0
}

// seal is called once cascades can no longer change the old table. It fails if the copy has missed one.
func (c *copyAlter) seal() error {
	if c.countCascades() != c.cascades {
		return disk.ErrDeadlock
	}
	return c.noted.seal()
}
