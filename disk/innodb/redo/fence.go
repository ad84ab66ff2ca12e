package redo

import (
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

func readHeader(f dio.File) ([]byte, error) {
	heads := make([]byte, page.LogHead)
	_, err := f.ReadAt(heads, 0)
	return heads, err
}

func writeHeader(f dio.File, heads []byte) error {
	_, err := f.WriteAt(heads, 0)
	if err == nil {
		err = f.Sync()
	}
	return err
}

// Fenced reports whether a log has no checkpoint. Earlier versions left it that way if they crashed during a large
// commit.
func Fenced(folder dio.FS) (bool, error) {
	f, err := folder.Open("ib_logfile0", 0)
	if err != nil {
		return false, err
	}
	defer f.Close()
	heads, err := readHeader(f)
	for _, at := range page.CheckpointOffsets {
		if _, ok := page.ParseCheckpoint(heads[at:]); ok {
			return false, err
		}
	}
	return true, err
}

// Unfence restores the header blocks of a log for which Fenced is true.
func Unfence(folder dio.FS, heads []byte) error {
	f, err := folder.Open("ib_logfile0", 0)
	if err != nil {
		return err
	}
	defer f.Close()
	return writeHeader(f, heads)
}
