package disktest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	_ "embed"
	"io"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
)

//go:embed testdata/mysql-5.5.9.tar.gz
var archive []byte

//go:embed testdata/rows.txt
var rowsText string

// A Folder maps paths to file contents.
type Folder map[string][]byte

// Files returns the files of the test data directory.
var Files = sync.OnceValue(func() Folder {
	files := Folder{}
	z, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		panic("BUG: disktest: " + err.Error())
	}
	for in := tar.NewReader(z); ; {
		head, err := in.Next()
		if err == io.EOF {
			return files
		}
		if err == nil {
			files[head.Name], err = io.ReadAll(in)
		}
		if err != nil {
			panic("BUG: disktest: " + err.Error())
		}
	}
})

// Rows returns the rows that MySQL has in each table, in scan order. Each value is a quoted UTF-8 string or NULL.
var Rows = sync.OnceValue(func() map[string][]string {
	rows := map[string][]string{}
	for line := range strings.Lines(rowsText) {
		table, row, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		rows[table] = append(rows[table], row)
	}
	return rows
})

// AppendValue appends a value in the format of Rows.
func AppendValue(dst, value []byte) []byte {
	if value == nil {
		return append(dst, "NULL "...)
	}
	if len(value) > 100 {
		value = append(slices.Clone(value[:100]), strconv.Itoa(len(value))...)
	}
	return append(strconv.AppendQuoteToASCII(dst, string(value)), ' ')
}

// With returns the folder with one file added or replaced.
func (f Folder) With(name string, data []byte) Folder {
	other := make(Folder, len(f))
	for n, d := range f {
		other[n] = d
	}
	other[name] = data
	return other
}

// FS returns the folder as a read-only dio.FS.
func (f Folder) FS() dio.FS { return folderFS{files: f} }

type folderFS struct {
	dio.FS // nil, so the writing methods panic
	files  Folder
}

func (f folderFS) Open(name string, _ dio.Mode) (dio.File, error) {
	data, ok := f.files[path.Clean(name)]
	if !ok {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return &file{data: data}, nil
}

func (f folderFS) List(name string) (list []fs.FileInfo, err error) {
	seen := map[string]bool{}
	for at, data := range f.files {
		rest, ok := strings.CutPrefix(at, path.Clean(name)+"/")
		if name == "." {
			rest, ok = at, true
		}
		if !ok {
			continue
		}
		first, _, folder := strings.Cut(rest, "/")
		if !seen[first] {
			seen[first] = true
			list = append(list, info{first, int64(len(data)), folder})
		}
	}
	slices.SortFunc(list, func(a, b fs.FileInfo) int { return strings.Compare(a.Name(), b.Name()) })
	return list, nil
}

type info struct {
	name   string
	size   int64
	folder bool
}

func (i info) Name() string       { return i.name }
func (i info) Size() int64        { return i.size }
func (i info) IsDir() bool        { return i.folder }
func (i info) ModTime() time.Time { return time.Time{} }
func (i info) Sys() any           { return nil }

func (i info) Mode() fs.FileMode {
	if i.folder {
		return fs.ModeDir
	}
	return 0
}

type file struct {
	dio.File // nil, so the writing methods panic
	data     []byte
}

func (f *file) Size() (int64, error) { return int64(len(f.data)), nil }
func (f *file) Close() error         { return nil }
func (f *file) Direct() bool         { return false }

func (f *file) ReadAt(b []byte, offset int64) (int, error) {
	return bytes.NewReader(f.data).ReadAt(b, offset)
}

func (f *file) ReadVec(buffers [][]byte, offset int64) (total int, err error) {
	for _, b := range buffers {
		n, err := f.ReadAt(b, offset)
		total += n
		offset += int64(n)
		if n < len(b) {
			return total, err
		}
	}
	return total, nil
}
