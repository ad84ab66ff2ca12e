package applier

import (
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// loadFilesMax limits how many files of one group may wait for their LOAD DATA statements. A master writes one file at
// a time.
const loadFilesMax = 16

// loadFiles holds the input of LOAD DATA statements. In the log, the input precedes its statement. The files have no
// name, so a crash leaves none behind.
type loadFiles struct {
	dir   string
	files map[[2]uint32]*os.File // by server ID and file ID
}

// apply applies a BeginLoadEvent, an AppendBlockEvent or a DeleteFileEvent.
func (l *loadFiles) apply(h binlog.Header, event []byte) error {
	id, data, err := binlog.ParseBlock(event)
	if err != nil {
		return err
	}
	if h.Type != binlog.AppendBlockEvent {
		l.remove(h.ServerID, id)
	}
	key := [2]uint32{h.ServerID, id}
	switch {
	case h.Type == binlog.DeleteFileEvent:
		return nil
	case h.Type == binlog.BeginLoadEvent && len(l.files) < loadFilesMax:
		f, err := os.CreateTemp(l.dir, "SQL_LOAD-")
		if err != nil {
			return failure(errno.New(errno.CantCreateFile, l.dir, 0), "Error in %s event: could not create file: %v", h.Type, err)
		}
		os.Remove(f.Name())
		if l.files == nil {
			l.files = map[[2]uint32]*os.File{}
		}
		l.files[key] = f
	case l.files[key] == nil:
		return missingLoadFile(id)
	}
	if _, err := l.files[key].Write(data); err != nil {
		return failure(errno.WriteFailed(l.dir, err), "Error in %s event: %v", h.Type, err)
	}
	return nil
}

func missingLoadFile(id uint32) error {
	return fmt.Errorf("%w: the beginning of file %d of a LOAD DATA statement is missing", binlog.ErrCorrupt, id)
}

// attach gives a LOAD DATA statement its input file, and makes it handle duplicates as it did on the master.
func (l *loadFiles) attach(q *Statement, serverID uint32, load binlog.Load) error {
	f := l.files[[2]uint32{serverID, load.FileID}]
	if f == nil {
		return missingLoadFile(load.FileID)
	}
	q.LoadFile = f
	clause := fmt.Sprintf(" INFILE 'SQL_LOAD-%d-%d.data'%s INTO", serverID, load.FileID, [...]string{"", " IGNORE", " REPLACE"}[load.Duplicates])
	q.Text = slices.Concat(q.Text[:load.NameStart], []byte(clause), q.Text[load.NameEnd:])
	_, err := f.Seek(0, io.SeekStart)
	return err
}

func (l *loadFiles) remove(serverID, id uint32) {
	if f := l.files[[2]uint32{serverID, id}]; f != nil {
		f.Close()
		delete(l.files, [2]uint32{serverID, id})
	}
}

func (l *loadFiles) close() {
	for key := range l.files {
		l.remove(key[0], key[1])
	}
}
