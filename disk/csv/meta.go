package csv

import (
	"encoding/binary"
	"errors"

	"github.com/pandabeardb/panda/disk/dio"
)

const (
	metaEnd     = ".CSM"
	metaBytes   = 35
	metaMark    = 0xfe
	metaVersion = 1
	metaRows    = 2  // offset of the row count
	metaUsed    = 34 // offset of the in-use flag
)

// readMeta returns a table's row count. ok is false if the table was not closed or the count is unknown.
func readMeta(folder dio.FS, path string) (rows int64, ok bool) {
	f, err := folder.Open(path+metaEnd, dio.ReadOnly)
	if err != nil {
		return 0, false
	}
	defer f.Close()
	var meta [metaBytes]byte
	if _, err = f.ReadAt(meta[:], 0); err != nil || meta[0] != metaMark || meta[1] != metaVersion {
		return 0, false
	}
	return int64(binary.LittleEndian.Uint64(meta[metaRows:])), meta[metaUsed] == 0
}

func writeMeta(folder dio.FS, path string, rows int64, used bool) error {
	f, err := folder.Open(path+metaEnd, dio.Create)
	if err != nil {
		return err
	}
	var meta [metaBytes]byte
	meta[0], meta[1] = metaMark, metaVersion
	binary.LittleEndian.PutUint64(meta[metaRows:], uint64(rows))
	if used {
		meta[metaUsed] = 1
	}
	if _, err = f.WriteAt(meta[:], 0); err == nil && used { // or a line that a power failure tears would look like a truncation
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}
