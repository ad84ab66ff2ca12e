package mysqlimport

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
)

// A Comparison is the result of Verify.
type Comparison struct {
	Tables      int
	Rows        int64
	Position    Position // the position of the comparison, if the target follows the source
	Differences []string
}

const missingOnTarget = "missing on the target"

type verifier struct {
	*importer
	mu         sync.Mutex
	comparison Comparison
}

// Verify compares the columns and rows of every selected table on both servers. If the target follows the source,
// the target's applier is held at the position of the source's snapshot during the comparison.
func Verify(ctx context.Context, c Config, p *Progress) (Comparison, error) {
	v := &verifier{importer: &importer{config: &c, progress: p, selected: newSelection(&c)}}
	defer v.close()
	err := v.run(ctx)
	if err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}
	slices.Sort(v.comparison.Differences)
	v.comparison.Differences = slices.Compact(v.comparison.Differences) // a missing table is found twice
	return v.comparison, err
}

func (v *verifier) run(ctx context.Context) (err error) {
	if err := v.connect(ctx); err != nil {
		return err
	}
	if err := v.source.checkPrivileges("SELECT"); err != nil {
		return err
	}
	sc, err := v.source.readSchema(v.selected)
	if err != nil {
		return err
	}
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	shares := divide(sc.tables, v.config.Connections)
	defer closeShares(shares)
	if err := v.source.dialShares(ctx, shares); err != nil {
		return err
	}
	follows, err := v.targetFollows()
	if err != nil {
		return err
	}
	if follows {
		defer func() {
			err = cmp.Or(err, v.target.exec(v.target.inOwnTerms("STOP SLAVE SQL_THREAD; START SLAVE SQL_THREAD")))
		}()
		if err := v.align(ctx, shares); err != nil {
			return err
		}
	}
	if err := v.compareLists(sc); err != nil {
		return err
	}
	v.progress.begin(Comparing, estimateRows(sc.tables))
	pace := newPacer(ctx, v.config.RowsPerSecond)
	return inParallel(len(shares), abort, func(i int) error { return v.compareShare(ctx, shares[i], pace) })
}

// targetFollows reports whether the target applies the source's changes. A slave learns its master's ID only when it
// connects, so until then the address counts too.
func (v *verifier) targetFollows() (bool, error) {
	slave, err := v.target.slaveStatus()
	if err != nil || slave["slave_sql_running"] != "Yes" {
		return false, err
	}
	id := slave["master_server_id"]
	knowsMaster := slave["slave_io_running"] == "Yes" && id != "0"
	return id == v.source.variables["server_id"] || !knowsMaster && slave.master() == v.masterAddress(), nil
}

// align takes a snapshot of the source, and stops the target's applier at the snapshot's position.
func (v *verifier) align(ctx context.Context, shares []*share) error {
	if err := v.source.checkPrivileges(readPrivileges...); err != nil {
		return err
	}
	// Let the target catch up first, because the snapshot locks the non-transactional tables.
	at, err := v.catchUp(ctx, v.source)
	if err == nil {
		err = v.target.exec(v.target.inOwnTerms("STOP SLAVE SQL_THREAD"))
		if hasCode(err, codeAccessDenied) { // MySQL 5.5 gives the error of a wrong password; later versions name the privilege
			err = v.target.lacksPrivileges("SUPER")
		}
	}
	if err == nil {
		at, err = v.source.takeSnapshot(shares, func() error { return nil })
	}
	if err == nil {
		err = v.target.exec(fmt.Sprintf(v.target.inOwnTerms("START SLAVE SQL_THREAD UNTIL MASTER_LOG_FILE = %s, MASTER_LOG_POS = %d"), quoteString(at.File), at.Offset))
	}
	if err == nil {
		v.comparison.Position, err = v.target.awaitPosition(ctx, at)
	}
	return err
}

func (v *verifier) differs(object fmt.Stringer, how string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.comparison.Differences = append(v.comparison.Differences, object.String()+": "+how)
}

// compareLists finds the objects that only one side has.
func (v *verifier) compareLists(sc *schema) error {
	for _, d := range sc.databases {
		source, err := v.source.listObjects(d.name, v.selected)
		if err != nil {
			return err
		}
		target, err := v.target.listObjects(d.name, v.selected)
		if err != nil && !hasCode(err, codeUnknownDatabase) {
			return err
		}
		onTarget := map[objectName]bool{}
		for _, n := range target {
			onTarget[n] = true
		}
		for _, n := range source {
			if !onTarget[n] {
				v.differs(n, missingOnTarget)
			} else if n.kind == "TABLE" && !slices.ContainsFunc(sc.tables, func(t *table) bool { return t.objectName == n }) {
				v.differs(n, "it cannot be read on the source")
			}
			delete(onTarget, n)
		}
		for n := range onTarget {
			v.differs(n, "only on the target")
		}
	}
	return nil
}

func (v *verifier) compareShare(ctx context.Context, s *share, pace *pacer) error {
	target, err := dial(ctx, "target", &v.config.Target)
	if err != nil {
		return err
	}
	defer target.close()
	for _, t := range s.tables {
		if err := v.compareTable(s.conn, target, t, pace); err != nil {
			return fmt.Errorf("%s: %w", t, err)
		}
	}
	return s.end()
}

func (v *verifier) compareTable(source, target *conn, t *table, pace *pacer) error {
	columns, err := target.readColumns(t.objectName)
	if hasCode(err, codeNoSuchTable) || hasCode(err, codeUnknownDatabase) {
		v.differs(t, missingOnTarget)
		return nil
	} else if err != nil {
		return err
	}
	if difference := target.compareColumns(t.columns, columns); difference != "" {
		v.differs(t, difference)
		return nil
	}
	if err := cmp.Or(v.source.checkYears(source, t), v.target.checkYears(target, t)); err != nil {
		return err
	}
	var sums [2]checksum
	counted := [2]func(){pace.wait, func() { v.progress.Rows.Add(1) }}
	err = inParallel(2, func() {}, func(i int) (err error) {
		sums[i], err = checksumTable([2]*conn{source, target}[i], t, counted[i])
		return err
	})
	if err != nil {
		return err
	}
	if sums[0] != sums[1] {
		v.differs(t, describeDifference(sums[0], sums[1]))
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.comparison.Tables++
	v.comparison.Rows += sums[0].rows
	return nil
}
