package datadir

import (
	"errors"
	"io/fs"
	"path"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk/dio"
)

// caseFoldingFS is a read-only directory whose file names may have changed case, because they were copied through
// Windows or an old disk.
type caseFoldingFS struct {
	dio.FS
	mu    sync.Mutex
	names map[string]map[string]string // per directory: lower-case name to name on disk
}

// Folder opens a directory read-only, tolerating file names whose case has changed.
func Folder(path string) (dio.FS, error) {
	folder, err := dio.ReadOnlyFolder(path)
	return &caseFoldingFS{FS: folder}, err
}

// Open opens the named file, or else the only file whose name differs from it in case. It never opens the file of one
// table for another, as in a database with the tables t and T.
func (c *caseFoldingFS) Open(name string, mode dio.Mode) (dio.File, error) {
	f, err := c.FS.Open(name, mode)
	if !errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	folder, base := path.Split(path.Clean(name))
	names, failed := c.namesOf(path.Clean(folder))
	if failed != nil {
		return nil, failed
	}
	other := names[strings.ToLower(base)]
	if other == "" || other == base {
		return f, err
	}
	table := tableOfFile(base)
	if definition, exists := names[strings.ToLower(table)+".frm"]; exists && definition == "" && tableOfFile(other) != table {
		return f, err
	}
	return c.FS.Open(folder+other, mode)
}

// tableOfFile returns the part of a file's name that names its table.
func tableOfFile(name string) string {
	part, _, _ := strings.Cut(name, ".")
	return tableOfPart(part)
}

// namesOf lists a directory once and caches it, because there may be thousands of tables and most have no trigger
// file.
func (c *caseFoldingFS) namesOf(folder string) (map[string]string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if names := c.names[folder]; names != nil {
		return names, nil
	}
	names := map[string]string{}
	files, err := c.FS.List(folder)
	if ReadFailure(err) != nil {
		return nil, err
	}
	for _, f := range files {
		small := strings.ToLower(f.Name())
		if _, twice := names[small]; twice {
			names[small] = "" // the name is ambiguous
		} else {
			names[small] = f.Name()
		}
	}
	if c.names == nil {
		c.names = map[string]map[string]string{}
	}
	c.names[folder] = names
	return names, nil
}
