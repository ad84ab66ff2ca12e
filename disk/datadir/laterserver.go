package datadir

import (
	"fmt"
	"io"
	"regexp"

	"github.com/pandabeardb/panda/disk/dio"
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
