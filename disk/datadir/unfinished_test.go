package datadir

import (
	"errors"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb"
)

// requirePartitions opens a directory again and compares its table s.t with the result of createThreePartitions.
func requirePartitions(t *testing.T, m *diotest.FS) {
	t.Helper()
	d, err := open(m, "", Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := describePartitions(d); errors.Join(err, d.Close()) != nil || got != threePartitions {
		t.Errorf("%q, %v", got, err)
	}
}

func TestStartDiscardsTruncationOfArchive(t *testing.T) {
	m := diotest.New()
	d := createThreePartitions(t, m, "ARCHIVE")
	if err := errors.Join(d.logPartitionDDL(intentEmptyPartitions, "s/t", "a"), d.Close()); err != nil {
		t.Fatal(err)
	}
	requirePartitions(t, m)
}

// MySQL can create such a table.
func TestTruncateOfMemoryPartitionsIsRefused(t *testing.T) {
	d := createThreePartitions(t, diotest.New(), "MyISAM")
	defer d.Close()
	table, details := withPartitions(t, "MEMORY", "a")
	if err := d.writeFile("s/t.par", frm.AppendPartitions(nil, partitionList(details.Partitions, disk.Memory.String()))); err != nil {
		t.Fatal(err)
	}
	if d.Truncate(table) == nil {
		t.Error("the truncation succeeded")
	}
}

// requireRefusal checks that an operation has failed without leaving anything to recovery.
func requireRefusal(t *testing.T, d *Dir, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
	if isLogged, _ := d.exists(ddlLogFile); isLogged || d.Failed() != nil {
		t.Errorf("the operation has begun: %v", err)
	}
}

func TestTruncateChecksNameOfNewIndexFile(t *testing.T) {
	d := createThreePartitions(t, diotest.New(), "MyISAM")
	defer d.Close()
	table, _ := withPartitions(t, "MyISAM", "a", "b", "c")
	long := *table
	long.Name = strings.Repeat("t", baseNameMax-len("#P#a"))
	if err := errors.Join(d.Rename(table, &long), d.TruncatePartitions(&long, []string{"a"}), d.writeFile(long.Path+"#P#b.MYI", nil)); err != nil {
		t.Fatal(err)
	}
	requireRefusal(t, d, d.TruncatePartitions(&long, []string{"b"}), syscall.ENAMETOOLONG)
}

func TestCrashBetweenFilesOfRenamedPartition(t *testing.T) {
	m := diotest.New()
	d := createThreePartitions(t, m, "MyISAM")
	table, _ := withPartitions(t, "MyISAM", "a", "b", "c")
	err := errors.Join(d.Rename(table, &disk.Table{Schema: "s", Name: "u"}), d.logPartitionDDL(intentRenameParts, "s/u", "s/t"),
		d.renameDurably("s/u#P#a.MYD", "s/t#P#a.MYD"), d.Close())
	if err != nil {
		t.Fatal(err)
	}
	requirePartitions(t, m)
}

func TestRenameNeedsAllFiles(t *testing.T) {
	for _, c := range []struct {
		engine, file string
		want         error
	}{{"InnoDB", "t#P#b.ibd", innodb.ErrTablespaceMissing}, {"InnoDB", "whole.ibd", innodb.ErrTablespaceMissing},
		{"MyISAM", "t#P#b.MYD", fs.ErrNotExist}, {"MyISAM", "t#P#b.MYI", fs.ErrNotExist}, {"MyISAM", "t.par", errNoPartitionList}} {
		d := createThreePartitions(t, diotest.New(), c.engine)
		table, _ := withPartitions(t, c.engine, "a", "b", "c")
		var err error
		if c.file == "whole.ibd" {
			table, err = makeFilled(d, "whole", c.engine, 1)
		}
		if err = errors.Join(err, d.disk.Remove("s/"+c.file)); err != nil {
			t.Fatal(err)
		}
		requireRefusal(t, d, d.Rename(table, &disk.Table{Schema: "s", Name: "u"}), c.want)
		d.Close()
	}
}

func TestReplaceAndOptimizeNeedThePartitionList(t *testing.T) {
	d := createThreePartitions(t, diotest.New(), "MyISAM")
	defer d.Close()
	table, _ := withPartitions(t, "MyISAM", "a", "b", "c")
	whole, err := makeFilled(d, "whole", "MyISAM", 1)
	if err = errors.Join(err, d.disk.Remove("s/t.par")); err != nil {
		t.Fatal(err)
	}
	requireRefusal(t, d, d.Optimize(table, nil), errNoPartitionList)
	requireRefusal(t, d, d.Replace(table, whole), errNoPartitionList)
}

func TestDropReadsPartitionListFirst(t *testing.T) {
	d := createThreePartitions(t, diotest.New(), "MyISAM")
	defer d.Close()
	if err := d.writeFile("s/t.par", []byte("damaged")); err != nil {
		t.Fatal(err)
	}
	table, _ := withPartitions(t, "MyISAM", "a", "b", "c")
	requireRefusal(t, d, d.Drop(table), frm.ErrDamaged)
}

func TestFailedRecoveryNamesTableAndRemedy(t *testing.T) {
	m := diotest.New()
	d := createThreePartitions(t, m, "InnoDB")
	if err := errors.Join(d.logPartitionDDL(intentEmptyPartitions, "s/t", "missing"), d.Close()); err != nil {
		t.Fatal(err)
	}
	_, err := open(m, "", Options{Write: true})
	if err == nil || !strings.Contains(err.Error(), "the table s.t,") || !strings.Contains(err.Error(), "remove the file "+ddlLogFile) {
		t.Fatal(err)
	}
	if err = m.Remove(ddlLogFile); err != nil {
		t.Fatal(err)
	}
	requirePartitions(t, m)
}
