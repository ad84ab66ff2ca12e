package datadir

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/internal/testenv"
)

// killed keeps everything that a process has written.
var killed = diotest.Tear{Sector: 512, Keep: func(int, int, int) bool { return true }, Sizes: true, Names: 1}

// refuseDescriptors fails `count` of the calls that need a descriptor, beginning with the n-th. The result reports whether
// that call has come.
func refuseDescriptors(m *diotest.FS, n, count int, cause error) (hasFailed func() bool) {
	calls := 0
	m.Before(func(e diotest.Event) error {
		if e.Call == "open" || e.Call == "list" || e.Call == "syncfolder" {
			if calls++; calls >= n && calls < n+count {
				return cause
			}
		}
		return nil
	})
	return func() bool { return calls >= n }
}

func TestFailedLookupIsAnError(t *testing.T) {
	for _, cause := range []error{syscall.EMFILE, syscall.EIO, syscall.ENOMEM} {
		m := diotest.New()
		d := openWithSchema(t, m)
		refuseDescriptors(m, 1, 1000, cause)
		_, find := d.Find("s", "absent")
		_, schema := d.HasSchema("absent")
		_, accounts := d.NeedsAccounts()
		_, orphans := d.Orphans("s")
		for i, err := range []error{find, schema, accounts, orphans, d.CheckNoOrphan("s", "t", nil, nil), d.CheckDefined("s", "t"), d.DropRemains(nameOfPath("s/t"))} {
			if !errors.Is(err, cause) {
				t.Errorf("%v, call %d: %v", cause, i, err)
			}
		}
	}
}

// A database can be dropped between the listing of the databases and that of its tables.
func TestTablesSkipsDroppedDatabase(t *testing.T) {
	m := diotest.New()
	d := openWithSchema(t, m)
	_, err := makeFilled(d, "t", "MyISAM", 1)
	mustSucceed(t, errors.Join(err, d.CreateSchema("dropped", 8)))
	for cause, want := range map[error]error{syscall.ENOENT: nil, syscall.EIO: syscall.EIO, syscall.EACCES: syscall.EACCES} {
		m.Before(func(e diotest.Event) error {
			if e.Call == "list" && e.Name == "dropped" {
				return cause
			}
			return nil
		})
		if names, err := d.Tables(""); !errors.Is(err, want) || err == nil && len(names) != 1 {
			t.Errorf("%v: %v, %v", cause, names, err)
		}
	}
}

// No single failure lets a new table overwrite the rows of an orphan.
func TestOrphanSurvivesFailedLookup(t *testing.T) {
	m := diotest.New()
	d := openWithSchema(t, m)
	_, err := makeFilled(d, "t", "MyISAM", 2)
	mustSucceed(t, errors.Join(err, m.Remove("s/t.frm")))
	for n, hasFailed := 1, true; hasFailed; n++ {
		failed := refuseDescriptors(m, n, 1, syscall.EIO)
		if d.CheckNoOrphan("s", "t", nil, nil) == nil {
			t.Errorf("call %d failed, and the name counts as free", n)
		}
		hasFailed = failed()
	}
}

// The process runs out of descriptors during ALTER TABLE … ENGINE, and is restarted later.
func TestExchangeWithoutDescriptors(t *testing.T) {
	for _, engines := range [][2]string{{"InnoDB", "MyISAM"}, {"MyISAM", "InnoDB"}, {partitionedKind, "MyISAM"}}[:testenv.Scale(1, 3)] {
		base := diotest.New()
		d := openWithSchema(t, base)
		old, err := makeFilled(d, "t", engines[0], 2)
		mustSucceed(t, errors.Join(err, d.Close()))
		for _, count := range []int{2, 1, 3, 1000}[:testenv.Scale(1, 4)] {
			for n, hasFailed := 1, true; hasFailed; n++ {
				m := base.Crash(killed)
				d := openWithSchema(t, m)
				by, err := makeFilled(d, copyName, engines[1], 3)
				mustSucceed(t, err)
				failed := refuseDescriptors(m, n, count, syscall.EMFILE)
				err = d.Replace(old, by)
				if rows, lost := recoveredRows(m.Crash(killed)); lost != nil || rows != 3 && (rows != 2 || err == nil) {
					t.Errorf("%v, %d failures from call %d (%v): %d rows, %v", engines, count, n, err, rows, lost)
				}
				hasFailed = failed()
			}
		}
	}
}

// A start that cannot read a recovery file leaves the work to the next start.
func TestRecoveryWithFailedLookup(t *testing.T) {
	for _, engines := range [][2]string{{"InnoDB", "MyISAM"}, {"InnoDB", "InnoDB"}, {"MyISAM", "MyISAM"}}[:testenv.Scale(1, 3)] {
		m := diotest.New()
		d := openWithSchema(t, m)
		old, err := makeFilled(d, "t", engines[0], 2)
		by, failed := makeFilled(d, copyName, engines[1], 3)
		mustSucceed(t, errors.Join(err, failed))
		var crashed *diotest.FS
		m.Before(func(e diotest.Event) error {
			if crashed == nil && e.Call == "rename" && strings.HasPrefix(e.Name, by.Path) { // the old table is gone
				crashed = m.Crash(killed)
			}
			return nil
		})
		mustSucceed(t, d.Replace(old, by))
		mustSucceed(t, crashed.Remove(innodb.InUseFile)) // as after a crash of 1.0.0-rc1
		for n, hasFailed := 1, true; hasFailed; n++ {
			m := crashed.Crash(killed)
			failed := refuseDescriptors(m, n, 1, syscall.ENOMEM)
			_, err := OpenFolder(m, Options{Write: true, PoolBytes: 1})
			if rows, lost := recoveredRows(m.Crash(killed)); lost != nil || rows != 3 {
				t.Errorf("%v, call %d (%v): %d rows, %v", engines, n, err, rows, lost)
			}
			hasFailed = failed()
		}
	}
}

// A redoCountingFS counts the open handles of the first redo log file.
type redoCountingFS struct {
	dio.FS
	open int
}

type countedRedoFile struct {
	dio.File
	folder *redoCountingFS
}

func (c *redoCountingFS) Open(name string, mode dio.Mode) (dio.File, error) {
	f, err := c.FS.Open(name, mode)
	if err != nil || name != firstRedoLog {
		return f, err
	}
	c.open++
	return countedRedoFile{f, c}, nil
}

func (f countedRedoFile) Close() error {
	f.folder.open--
	return f.File.Close()
}

// A cluster retries Open in the same process, so a failed attempt must not leave an engine that can still write.
func TestFailedOpenClosesInnoDB(t *testing.T) {
	base := diotest.New()
	openWithSchema(t, base)
	for n, hasFailed := 1, true; hasFailed; n++ {
		m := base.Crash(killed)
		failed, folder := refuseDescriptors(m, n, 1, syscall.ENOMEM), &redoCountingFS{FS: m}
		if _, err := OpenFolder(folder, Options{Write: true, PoolBytes: 1}); err != nil && folder.open != 0 {
			t.Errorf("call %d (%v): the redo log is still open", n, err)
		}
		hasFailed = failed()
	}
}

func TestPartitionsAreDroppedOnFullDisk(t *testing.T) {
	m := diotest.New()
	d := openWithSchema(t, m)
	table, err := makeFilled(d, "t", partitionedKind, 2)
	mustSucceed(t, errors.Join(err, m.Remove(partitionReserveFile), d.Close())) // as an earlier release leaves it
	d = openWithSchema(t, m)
	for _, step := range []func() error{
		func() error { return d.TruncatePartitions(table, []string{"p1"}) },
		func() error { return d.ChangePartitions(table, &disk.Details{Partitions: []string{"p0"}}) },
		func() error { return d.Drop(table) },
	} {
		m.SetSpace(0)
		free, total, _ := m.Space()
		m.SetSpace(total - free)
		mustSucceed(t, step())
	}
	mustSucceed(t, d.DropSchema("s"))
}
