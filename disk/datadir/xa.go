package datadir

import (
	"errors"
	"io"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb"
)

func (t *transaction) innodb() *innodb.Transaction { return t.parts[0].(*innodb.Transaction) }

// Prepare implements disk.Preparer. Only InnoDB takes part.
func (t *transaction) Prepare(id disk.XID, writeNote func(io.Writer) error) (stored bool, err error) {
	return t.innodb().Prepare(id, writeNote)
}

func (t *transaction) CommitPrepared(record disk.CommitRecord) error {
	return t.innodb().CommitWith(disk.CommitOptions{Record: record})
}

func (t *transaction) LeavePrepared() {
	t.innodb().LeavePrepared()
	for _, p := range t.parts[1:] {
		p.Rollback() // their changes stay
	}
}

func (t *transaction) ReadNote(w io.Writer) error { return t.innodb().ReadNote(w) }

func (t *transaction) SetClient(connection uint64, c disk.Client) {
	t.innodb().SetClient(connection, c)
}

// resumePrepared lets the prepared transactions lock and hide their rows again.
func (d *Dir) resumePrepared() error {
	e, err := innodbOf(d)
	if err != nil {
		return err
	}
	all, err := e.ResumePrepared()
	for _, t := range all {
		resumed := &transaction{dir: d, firstPart: [1]disk.Transaction{t}}
		resumed.parts, resumed.savepoints = resumed.firstPart[:], resumed.firstSavepoint[:1]
		d.prepared = append(d.prepared, resumed)
	}
	return err
}

// TakePrepared hands over the transactions that were prepared when the directory was opened. Those that nobody ends
// stay prepared.
func (d *Dir) TakePrepared() (all []disk.RecoveredTransaction) {
	all, d.prepared = d.prepared, nil
	return all
}

// CheckNonePrepared returns an error if the directory has prepared transactions.
func (d *Dir) CheckNonePrepared() error {
	e, err := innodbOf(d)
	if err == nil && e.CountPrepared() > 0 {
		return errPrepared
	}
	return err
}

// RefusePrepare is CheckNonePrepared for a directory that a cluster is going to copy. After a success, no transaction with
// changes can be prepared until `allow` is called.
func (d *Dir) RefusePrepare() (allow func(), err error) {
	e, err := innodbOf(d)
	if err != nil {
		return nil, err
	}
	e.RefusePrepare(true)
	if err = d.CheckNonePrepared(); err != nil {
		e.RefusePrepare(false)
		return nil, err
	}
	return func() { e.RefusePrepare(false) }, nil
}

var errPrepared = errors.New("the directory has prepared XA transactions; list them with XA RECOVER, and commit them or roll them back first")
