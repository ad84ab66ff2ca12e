package sql

import (
	"cmp"
	"errors"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// noteOpenError remembers that a table's files are damaged or missing. The statement's final error cannot show that,
// because LOAD DATA and SIGNAL use the same codes. rs may be nil.
func (rs *replicaSession) noteOpenError(schema, name string, err error) {
	switch {
	case rs == nil:
	case errno.IsTableFileError(err):
		rs.unreadable = err
	case errno.IsNoSuchTable(err) && !strings.HasPrefix(name, disk.AlterCopyPrefix) && rs.dir.CheckDefined(schema, name) != nil:
		if rs.session.locks.acquire(schema+"."+name, mdl.SharedRead) == nil { // DDL may be creating or dropping the table
			rs.unreadable = cmp.Or(rs.unreadable, rs.dir.CheckDefined(schema, name))
		}
	}
}

// checkDefined refuses DDL on an open table whose .frm file is lost. The caller has locked the table. rs may be nil.
func (rs *replicaSession) checkDefined(n datadir.Name) error {
	if rs == nil || strings.HasPrefix(n.Table, disk.AlterCopyPrefix) {
		return nil
	}
	return rs.dir.CheckDefined(n.Schema, n.Table)
}

// CheckOpenTables returns an error if an open table or view has lost a file. Concurrent DDL can also cause this error.
func (r *Replica) CheckOpenTables() error {
	for _, source := range r.server.tables.OpenTables() {
		if err := checkFilesOf(r.dir, source); err != nil {
			return err
		}
	}
	return nil
}

// checkFilesOf checks a table's files. It skips tables with unencoded (#mysql50#) names. It also skips ALTER TABLE's
// intermediate tables, which are created and dropped without a lock.
func checkFilesOf(dir *datadir.Dir, source *planner.Source) error {
	if strings.HasPrefix(source.Name, "#") || strings.HasPrefix(source.Schema, "#") {
		return nil
	}
	return dir.CheckFiles(source.Schema, source.Name)
}

// reportDamage tells the group if a statement has failed on a damaged or missing file. Other replicas may have an
// intact copy.
func (rs *replicaSession) reportDamage(err error) {
	unreadable := rs.unreadable
	rs.unreadable = nil
	switch {
	case err != nil && rs.dir.OwnsDamage(err):
		rs.consensus.ReportDamage(err)
	case unreadable != nil && (err != nil || errors.Is(unreadable, frm.ErrDamaged)): // DROP TABLE IF EXISTS ignores a table whose .frm file is lost
		rs.consensus.ReportDamage(unreadable)
	}
}
