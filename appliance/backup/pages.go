package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/pandabeardb/panda/disk/datadir"
)

// shardPages checks InnoDB's pages and MyISAM's blocks in a shard's files, which must be read in the order of the manifest.
type shardPages struct {
	prefix string
	check  *datadir.PageCheck
}

func (s *ShardTables) checkPages(dir string) shardPages {
	prefix := folderOfShard(s.Shard) + "/"
	files := make([]datadir.SnapshotFile, len(s.Files))
	for i, f := range s.Files {
		files[i].Name = strings.TrimPrefix(f.Name, prefix)
	}
	return shardPages{prefix, datadir.NewPageCheck(files, func(name string, head []byte) {
		if f, err := os.Open(filepath.Join(dir, prefix, name)); err == nil { // an error is reported when the whole file is read
			_, _ = f.ReadAt(head, 0)
			f.Close()
		}
	})}
}

func (s shardPages) file(f File) *filePages {
	return &filePages{name: f.Name, check: s.check.File(strings.TrimPrefix(f.Name, s.prefix))}
}

// filePages is an io.Writer that notes the first damaged page of a file.
type filePages struct {
	name  string
	check func([]byte) error
	first error
}

func (f *filePages) Write(data []byte) (int, error) {
	if f.first == nil {
		f.first = f.check(data)
	}
	return len(data), nil
}

func (f *filePages) damage(dir string) error {
	if f.first == nil {
		return nil
	}
	return fmt.Errorf("%s was damaged before it was backed up: %w", filepath.Join(dir, f.name), f.first)
}
