package personality

// ChecksUnderlyingViews reports whether every view's CHECK OPTION applies, even to a write through another view. REPLACE
// then also refuses to delete a row that the view hides.
func (p Personality) ChecksUnderlyingViews() bool { return p == MySQL84 }

// FiresForUnchangedUpserts reports whether ON DUPLICATE KEY UPDATE fires AFTER UPDATE triggers if it changes nothing.
func (p Personality) FiresForUnchangedUpserts() bool { return p == MySQL84 }

// ChecksDefaultsOnFirstRow reports whether an INSERT … SELECT of no rows may omit a column that has no default.
func (p Personality) ChecksDefaultsOnFirstRow() bool { return p == MySQL84 }

// GuardsEndedXABranches reports whether an XA branch that has ended, or that a deadlock has rolled back, may not use tables.
func (p Personality) GuardsEndedXABranches() bool { return p == MySQL84 }

// KeepsPreparedXABranches reports whether a prepared XA branch outlives its connection.
func (p Personality) KeepsPreparedXABranches() bool { return p == MySQL84 }

// SortsWholeRows reports whether an UPDATE that sorts its rows reads all their columns.
func (p Personality) SortsWholeRows() bool { return p != MySQL84 }

// ComparesLoggedRows reports whether UPDATE never writes an unchanged row while the binary log is in ROW format.
func (p Personality) ComparesLoggedRows() bool { return p == MySQL84 }

// UpdatesScannedTableInOrder reports whether a multi-table UPDATE assigns from left to right in the first table of its
// join, even if no key restricts that table.
func (p Personality) UpdatesScannedTableInOrder() bool { return p == MySQL84 }

// UpdatesRightTableFirst reports whether a multi-table UPDATE assigns to the right table of a RIGHT JOIN before the left one.
func (p Personality) UpdatesRightTableFirst() bool { return p == MySQL84 }
