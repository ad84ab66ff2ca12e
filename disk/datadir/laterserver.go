package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/frm"
)

// MySQL 5.7 and MariaDB 10.2 began to write their name and version to this part of the redo log's header.
const logCreatorOffset, logCreatorBytes = 16, 32

var logCreator = regexp.MustCompile(`^(MySQL|MariaDB) \d+\.\d+`)

// checkNotLater refuses the directory of a later server than MySQL 5.5. Its files would otherwise be reported as damaged,
// with advice that can destroy them.
func (d *Dir) checkNotLater() error {
	p := probe{dir: d}
	server := p.readLogCreator()
	if server == "" && p.has("mysql.ibd") && !p.has("mysql/user.frm") {
		server = "MySQL 8 or later"
	}
	if server == "" || !p.has(systemTablespace) || p.err != nil {
		return p.err
	}
	return laterServerError(server)
}

func laterServerError(server string) error {
	return fmt.Errorf("the data directory was written by %s, and panda serves only MySQL 5.5's files and its own; start that server on it, and copy the data with `panda import` or a dump", server)
}

// readLogCreator returns the server that the redo log names, or "".
func (p *probe) readLogCreator() string {
	f, err := p.dir.disk.Open("ib_logfile0", dio.ReadOnly)
	if err != nil {
		p.note(err)
		return ""
	}
	defer f.Close()
	creator := make([]byte, logCreatorBytes)
	if _, err := f.ReadAt(creator, logCreatorOffset); err != io.EOF {
		p.note(err)
	}
	return string(logCreator.Find(creator))
}

// readTablesCreator returns the later server that has created or upgraded the system tables, or "". Panda writes the
// version of MySQL 5.5 into every definition.
func (p *probe) readTablesCreator() string {
	for _, file := range []string{"mysql/user.frm", "mysql/innodb_table_stats.frm"} {
		data, _ := p.dir.readFile(file) // a file that cannot be read is no evidence
		t, err := frm.Parse(data)
		switch {
		case err != nil:
		case t.Version >= 100000:
			return fmt.Sprintf("MariaDB %d.%d", t.Version/10000, t.Version/100%100)
		case t.Version >= 50600 && t.Version < 50800:
			return fmt.Sprintf("MySQL 5.%d", t.Version/100%100)
		}
	}
	return ""
}

// findUnsignedCreator returns a later server that checkNotLater cannot detect, such as MySQL 5.6, or "". Such a directory
// often opens, and earlier releases have served it, so only a failure is attributed to that server. The result is "" if
// panda has left files, because its own advice then applies.
func (d *Dir) findUnsignedCreator() string {
	p := probe{dir: d}
	files, err := d.disk.List(".")
	if err != nil || !p.has(systemTablespace) || slices.ContainsFunc(files, func(f fs.FileInfo) bool { return strings.HasPrefix(f.Name(), "panda-") }) {
		return ""
	}
	return p.readTablesCreator()
}

// attributeFailure replaces the advice of an error from open, which follows its first semicolon, if the directory is that
// of a later server.
func attributeFailure(err error, server string) error {
	if err == nil || server == "" || errors.Is(err, ErrRunning) || errors.Is(err, ErrNoInnoDB) || ioFailure(err) != nil {
		return err
	}
	cause, _, _ := strings.Cut(err.Error(), ";")
	return fmt.Errorf("%w (read as MySQL 5.5's files: %s)", laterServerError(server), cause)
}

// auditCreator warns if the directory has opened although a later server has created it.
func (p *probe) auditCreator(warn func(string)) {
	if server := p.readTablesCreator(); server != "" {
		warn(fmt.Sprintf("the system tables were written by %s, and panda supports only MySQL 5.5's files and its own; "+
			"tables of that server may be reported as damaged, so copy the data to a new directory with `panda import` or a dump", server))
	}
}
