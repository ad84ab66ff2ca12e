package sqlshard

import (
	"bufio"
	"errors"
	"io"
	"path/filepath"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql"
)

// WriteUnapplied reads a closed replica's log entries that follow the given index, and writes them as a binary log
// file. It returns the number of entries that had events.
func WriteUnapplied(w io.Writer, folder string, applied uint64) (count int, err error) {
	log, err := dio.Folder(filepath.Join(folder, LogFolder))
	if err != nil {
		return 0, err
	}
	buffered := bufio.NewWriter(w)
	start := func(first []byte) {
		if count == 0 {
			buffered.Write(replicated.FileStart(sql.Version+"-log", time.Now(), first)) // Flush reports a failure
		}
	}
	err = consensus.ReadLog(log, applied, func(c consensus.Entry) {
		if e, err := replicated.ParseEntry(c.Index, c.Data); err == nil && len(e.Events) > 0 {
			start(e.Events)
			buffered.Write(e.Events)
			count++
		}
	})
	start(nil)
	return count, errors.Join(err, buffered.Flush())
}

// IsDiskFailure reports whether an error comes from a full or failing disk, so that a later attempt may succeed.
func IsDiskFailure(err error) bool { return disk.IOErrno(err) != 0 }
