package frm

import (
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/dio"
)

// fileMax is the size of the largest .frm file: 4,096 columns with their names, values and comments.
const fileMax = 64 << 20

// CheckFileSize returns ErrFileTooLarge if ReadFile would refuse a file with this content.
func CheckFileSize(name string, data []byte) error {
	if len(data) > fileMax {
		return fmt.Errorf("%s: %w", name, ErrFileTooLarge)
	}
	return nil
}

// ReadFile reads a whole .frm file, or another small file of a database.
func ReadFile(folder dio.FS, name string) ([]byte, error) {
	f, err := folder.Open(name, dio.ReadOnly)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	if size > fileMax {
		return nil, fmt.Errorf("%s: %w", name, ErrFormat)
	}
	data := make([]byte, size)
	n, err := f.ReadAt(data, 0)
	if int64(n) == size {
		err = nil
	}
	return data, err
}

// ReadTable reads the definition of the table at path, and derives its schema and name from the path. If the error is
// ErrChecksum, it still returns the definition.
func ReadTable(folder dio.FS, path string) (*disk.Table, error) {
	return readTable(folder, path, ".frm")
}

// DroppedExtension is the extension of a .frm file that DROP TABLE has set aside.
const DroppedExtension = ".pnx"

// ReadDropped is ReadTable for a table whose DROP TABLE has begun.
func ReadDropped(folder dio.FS, path string) (*disk.Table, error) {
	return readTable(folder, path, DroppedExtension)
}

func readTable(folder dio.FS, path, extension string) (*disk.Table, error) {
	data, err := ReadFile(folder, path+extension)
	if err != nil {
		return nil, err
	}
	t, err := Parse(data)
	if err != nil {
		return nil, fmt.Errorf("%s%s: %w", path, extension, err)
	}
	schema, name, _ := strings.Cut(path, "/")
	t.Schema, t.Name, t.Path = collation.TableName(schema), collation.TableName(name), path
	if !matchesChecksum(data) {
		return t, fmt.Errorf("%s%s: %w", path, extension, ErrChecksum)
	}
	return t, nil
}
