package sql

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
)

// ALGORITHM=INSTANT, ALGORITHM=INPLACE and LOCK=NONE are refused for the changes that MySQL makes by a copy. Other changes
// may need a copy only here. INSTANT and LOCK=NONE then still guarantee that writers do not wait for it.

// onlineCopyBytes is the size from which a table is copied online. A smaller copy takes about as long as the last
// step of an online copy, for which writers wait anyway. A change that drops a cascading key may be copied online at any
// size: see chooseCopy.
const onlineCopyBytes = 256 << 10

func mustAdmitWriters(q *ast.AlterTable) bool {
	return q.Lock == ast.AlterLockNone || q.Algorithm == ast.AlgorithmInstant
}

// prefersOnlineCopy reports whether the statement should let other sessions write while it copies the table.
func (s schemaChange) prefersOnlineCopy(q *ast.AlterTable) bool {
	return mustAdmitWriters(q) || q.Lock == "" && q.Algorithm != ast.AlgorithmCopy && s.evalSession.Personality.AltersOnline()
}

// firstAlterLock returns the lock with which an ALTER TABLE begins. If it admits writers, a copyAlter upgrades it.
func (s schemaChange) firstAlterLock(q *ast.AlterTable) mdl.Mode {
	onlyKeys := len(q.Specs) > 0 && !q.Options.HasAny() && !slices.ContainsFunc(q.Specs, func(c ast.AlterSpec) bool { return c.Kind != ast.AddKey && c.Kind != ast.DropKey })
	switch {
	case q.Lock == ast.AlterLockExclusive:
		return mdl.Exclusive
	case q.Lock != ast.AlterLockShared && (onlyKeys || s.prefersOnlineCopy(q) && !hasAlterKind(q.Specs, ast.ChangePartitions)):
		return mdl.Upgradable
	}
	return mdl.SharedNoWrite
}

func hasAlterKind(specs []ast.AlterSpec, kinds ...ast.AlterKind) bool {
	return slices.ContainsFunc(specs, func(c ast.AlterSpec) bool { return slices.Contains(kinds, c.Kind) })
}

// copiesInMySQL is ddl.Builder.CopiesInMySQL for the statement.
func (p *alterPlan) copiesInMySQL() (copies bool, reason string) {
	return p.definition.CopiesInMySQL(p.source.Table, p.changes, p.session.variables.ForeignKeyChecks)
}

// reportsCopy reports whether MySQL 8.4 counts the rows of an InnoDB table as affected.
func (p *alterPlan) reportsCopy() bool {
	copies, _ := p.copiesInMySQL()
	q := p.statement
	return copies || p.order != nil || p.definition.CopiesOnlyInMySQL(p.source.Table, q.Options.Engine != "" || q.Options.RowFormat != "" || hasAlterKind(p.changes, ast.ForceRebuild))
}

// checkAlgorithm validates ALGORITHM and LOCK against the new definition. A slave repeats whatever its master has done.
func (p *alterPlan) checkAlgorithm() error {
	q := p.statement
	switch {
	case !mustAdmitWriters(q) && q.Algorithm != ast.AlgorithmInPlace, p.session.client.replicator != nil:
		return nil
	case q.Algorithm == ast.AlgorithmInstant && q.Lock != "":
		return errno.New(errno.WrongUsage, "ALGORITHM=INSTANT", "LOCK=NONE/SHARED/EXCLUSIVE")
	}
	switch copies, reason := p.copiesInMySQL(); {
	case q.Algorithm == ast.AlgorithmCopy, copies && q.Algorithm == "":
		return errno.New(errno.AlterNotSupported, "LOCK=NONE", cmp.Or(reason, "COPY algorithm requires a lock"), "LOCK=SHARED")
	case reason != "":
		return errno.New(errno.AlterNotSupported, "ALGORITHM="+q.Algorithm, reason, "ALGORITHM=COPY")
	case copies:
		return errno.New(errno.AlterOperationNotSupported, "ALGORITHM="+q.Algorithm, "ALGORITHM=COPY")
	case q.Algorithm == ast.AlgorithmInstant && (hasAlterKind(p.changes, ast.ForceRebuild) || hasAlterKind(p.changes, ast.AddKey) && !hasAlterKind(p.changes, ast.DropKey)):
		return errno.New(errno.AlterOperationNotSupported, "ALGORITHM=INSTANT", "ALGORITHM=COPY/INPLACE")
	}
	return nil
}

// chooseCopy returns the method for a change that needs a copy.
func (p *alterPlan) chooseCopy() (alterMethod, error) {
	s, q, c := p.session, p.statement, &copyAlter{alterPlan: p}
	if p.temporary || s.client.replicator != nil || s.locks.lockedTables != nil {
		return c, nil
	}
	if !s.locks.favorsDDL && s.replica == nil && p.dropsCascade() && p.onlineObstacle() == "" {
		return &onlineCopy{copyAlter: c}, nil // under MySQL 5.5's locks, the table lock keeps out the writers, but not the cascades
	}
	if !s.prefersOnlineCopy(q) || p.source.Rows.Bytes() < onlineCopyBytes {
		return c, nil
	}
	switch obstacle := p.onlineObstacle(); {
	case obstacle == "":
		return &onlineCopy{copyAlter: c}, nil
	case q.Algorithm == ast.AlgorithmInstant:
		return nil, errno.New(errno.AlterNotSupported, "ALGORITHM=INSTANT", obstacle, "ALGORITHM=COPY")
	case q.Lock == ast.AlterLockNone:
		return nil, errno.New(errno.AlterNotSupported, "LOCK=NONE", obstacle, "LOCK=SHARED")
	}
	return c, nil
}

// dropsCascade reports whether the new definition lacks a foreign key that changes the table's rows. Cascades reach a
// blocking copy through its own keys, so it would miss those of that key, and a slave would not.
func (p *alterPlan) dropsCascade() bool {
	return slices.ContainsFunc(p.outgoing, func(old disk.ForeignKey) bool {
		return (disk.Cascades(old.OnDelete) || disk.Cascades(old.OnUpdate)) &&
			!slices.ContainsFunc(p.definition.Details.ForeignKeys, func(k disk.ForeignKey) bool { return k.Name == old.Name })
	})
}

// onlineObstacle returns the reason why an onlineCopy cannot make the change, or "".
func (p *alterPlan) onlineObstacle() string {
	s, old, d := p.session, p.source.Table, p.definition
	d.MarkUnchangedForeignKeys(old)
	switch copies, _ := p.copiesInMySQL(); {
	case copies || p.statement.Ignore || p.order != nil || s.replica != nil && !s.sendsSteps():
		return "COPY algorithm requires a lock"
	case !isInnoDB(old) || !isInnoDB(&d.Table) || len(old.Partitions)+len(d.Table.Partitions) > 0:
		return "Only InnoDB tables without partitions are copied online"
	case !d.KeepsRowIdentity(old):
		return "An online copy needs an unchanged primary key, and no new AUTO_INCREMENT column"
	case s.variables.ForeignKeyChecks && slices.ContainsFunc(d.Details.ForeignKeys, func(k disk.ForeignKey) bool { return !k.Unchanged }):
		return "Changing the columns of a foreign key needs foreign_key_checks=OFF"
	}
	return ""
}
