package mysql

import (
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

func TestCursorSpillsIntoItsDirectory(t *testing.T) {
	k := &cursor{dir: t.TempDir()}
	if err := k.spill(); err != nil {
		t.Fatal(err)
	}
	defer k.file.Close()
	if dir := filepath.Dir(k.file.Name()); dir != k.dir {
		t.Errorf("the file is in %s, want %s", dir, k.dir)
	}
}

// A UNION's BIT column has no table, but is not computed either.
func TestCursorKeepsPassedBits(t *testing.T) {
	bits := results.Column{Type: values.Type{Column: disk.TypeBit, Length: 1, Unsigned: true}, Flags: results.ColumnUnsigned}
	if have := stored(bits).Type.Column; have != disk.TypeBit {
		t.Errorf("a passed BIT has the type %v", have)
	}
	bits.Flags |= results.ColumnBinary
	if have := stored(bits).Type.Column; have != disk.TypeLongLong {
		t.Errorf("a computed BIT has the type %v", have)
	}
}
