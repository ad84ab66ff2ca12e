package mysqld

import (
	"errors"
	"path"

	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/dio"
)

// reserveBytes is room for a new file of the binary log, its index and a few commits.
const reserveBytes = 256 << 10

// withReserve runs open, which starts the binary log. Every start writes a new file there, so on a full disk the server
// could not start to purge the log. A file beside the log therefore holds space, and gives it up when none is left.
func withReserve(files logfiles.Options, open func() error) error {
	folder, err := files.Folder(path.Dir(files.Base))
	if err != nil {
		return open() // which explains the error
	}
	name := "panda-reserve"
	hasRoom := func(bytes int64) bool {
		free, _, err := folder.Space()
		return err != nil || free >= bytes
	}
	if !hasRoom(reserveBytes) {
		folder.Remove(name)
	}
	if err := open(); err != nil || !hasRoom(4*reserveBytes) {
		return err
	}
	if f, err := folder.Open(name, dio.New); err == nil && errors.Join(f.Allocate(0, reserveBytes), f.Close()) != nil {
		folder.Remove(name) // the log works without it
	}
	return nil
}
