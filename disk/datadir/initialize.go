package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb"
)

// InitializeFile marks a directory whose accounts have yet to be created. Open writes it into a new directory, to
// distinguish an interrupted first start from lost grant tables. If the grant tables are lost, an operator may create
// the file so that the server recreates them.
const InitializeFile = "panda-initialize"

// usedFiles matches the files that show that a server has used a directory.
var usedFiles = regexp.MustCompile(`(?i)^(ibdata\d+|ib_logfile\d+|master\.info|.*\.index)$`)

// initialize creates InnoDB's files, unless that could lose data, and marks a new directory with InitializeFile.
func (d *Dir) initialize() error {
	if system, err := innodb.SystemFiles(d.disk); err != nil || len(system) > 0 {
		return err
	}
	files, err := d.disk.List(".")
	if err != nil {
		return err
	}
	schemas, err := d.SchemaNames()
	if err != nil {
		return err
	}
	usedByServer := slices.ContainsFunc(files, func(f fs.FileInfo) bool { return usedFiles.MatchString(f.Name()) })
	if usedByServer {
		if err := d.checkMounted(files); err != nil {
			return err
		}
	}
	accounts, err := d.disk.List("mysql")
	if ReadFailure(err) != nil {
		return err
	}
	isNew := !usedByServer && len(accounts) == 0
	for _, s := range schemas {
		tables, err := d.TablesOf(s)
		if err != nil && (usedByServer || !errors.Is(err, fs.ErrPermission)) { // in an unused directory, an unreadable folder might not be a database
			return err
		}
		isNew = isNew && err == nil && len(tables) == 0
		if err := d.checkNoInnoDB(tables); err != nil {
			return err
		}
	}
	if d.o.dryRun {
		return ErrNoInnoDB
	}
	if isNew {
		if err := d.recordPersonality(d.o.Personality); err != nil {
			return err
		}
		if err := d.touch(InitializeFile); err != nil {
			return err
		}
	}
	return innodb.Bootstrap(d.disk, d.logSize())
}

// checkMounted fails if the system tablespace or a database, which may have InnoDB tables, is a link to an absent disk. A
// new system tablespace would come with a new redo log, and the old log may have commits.
func (d *Dir) checkMounted(files []fs.FileInfo) error {
	if slices.ContainsFunc(files, func(f fs.FileInfo) bool { return f.Name() == systemTablespace && f.Mode()&fs.ModeSymlink != 0 }) {
		return errors.New("ibdata1 is a link to a missing or empty file; mount its disk")
	}
	if absent := d.findUnmounted(nil); len(absent) > 0 {
		return fmt.Errorf("ibdata1 is missing or empty, and %w", absent[0])
	}
	return nil
}

func (d *Dir) checkNoInnoDB(tables []Name) error {
	for _, n := range tables {
		t, err := d.Definition(n)
		if ioFailure(err) != nil {
			return err
		}
		if err == nil && t.Transactional() {
			return fmt.Errorf("ibdata1 is missing or empty, but there are InnoDB tables, such as %s; put back the latest version of the file, or restore a backup", n)
		}
	}
	return nil
}

func (d *Dir) logSize() innodb.LogSize {
	return innodb.LogSize{Files: d.o.LogFiles, FileBytes: d.o.LogFileBytes}
}

// touch creates an empty file durably.
func (d *Dir) touch(name string) error {
	f, err := d.disk.Open(name, dio.Create)
	if err != nil {
		return err
	}
	return errors.Join(f.Close(), d.disk.SyncFolder(path.Dir(name)))
}

// NeedsAccounts reports whether the directory has an InitializeFile.
func (d *Dir) NeedsAccounts() (bool, error) { return d.exists(InitializeFile) }

const systemFolder = "mysql/"

func isSystemTable(path string) bool { return strings.HasPrefix(path, systemFolder) }

// SyncSystemTables makes the changes of the mysql database's MyISAM tables durable.
func (d *Dir) SyncSystemTables() error { return d.myisam.SyncFolder(systemFolder) }

// AccountsCreated makes the grant tables durable, and removes the InitializeFile.
func (d *Dir) AccountsCreated() error {
	err := d.SyncSystemTables()
	if err == nil {
		err = d.disk.Remove(InitializeFile)
	}
	if err == nil {
		err = d.disk.SyncFolder(".")
	}
	return err
}
