package mysqld

import (
	"path"

	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/dio"
)

// reserveBytes is room for a new file of the binary log, its index and a few commits.
const reserveBytes = 256 << 10

// withReserve calls `open`, which starts the binary log. The log needs disk space because every start creates a new log
// file.
func withReserve(files logfiles.Options, open func() error) (stop func(), err error) {
	folder, err := files.Folder(path.Dir(files.Base))
	if err != nil {
		return nil, open() // open reports the error in more detail
	}
	return dio.WithReserve(folder, reserveBytes, open)
}
