package disk

import (
	"bytes"
	"os"
	"path/filepath"
)

// labelPlaces lists where each file system stores its label, and the signature that identifies the file system.
var labelPlaces = []struct {
	kind          string
	label, length int64
	mark          string
	markAt        int64
}{
	{"iso9660", 0x8028, 32, "CD001", 0x8001},
	{"vfat", 0x47, 11, "FAT32", 0x52},
	{"vfat", 0x2b, 11, "FAT", 0x36},
}

// FindLabel searches disks and partitions for a file system with the given label, ignoring case.
func FindLabel(label string) (device, kind string) {
	found, _ := filepath.Glob("/sys/class/block/*") // the pattern is valid
	for _, entry := range found {
		device = "/dev/" + filepath.Base(entry)
		f, err := os.Open(device)
		if err != nil {
			continue
		}
		kind = labelled(f, label)
		f.Close()
		if kind != "" {
			return device, kind
		}
	}
	return "", ""
}

func labelled(f *os.File, label string) (kind string) {
	read := func(at, length int64) []byte {
		b := make([]byte, length)
		if _, err := f.ReadAt(b, at); err != nil {
			return nil
		}
		return b
	}
	for _, p := range labelPlaces {
		if string(read(p.markAt, int64(len(p.mark)))) == p.mark && bytes.EqualFold(bytes.TrimSpace(read(p.label, p.length)), []byte(label)) {
			return p.kind
		}
	}
	return ""
}
