package redo

import (
	"errors"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

func TestAMissingSecondFileIsDamage(t *testing.T) {
	folder, err := dio.Folder(t.TempDir())
	if err == nil {
		err = errors.Join(Create(folder, Size{}, page.FirstLSN), folder.Remove(fileName(1)))
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Open(folder); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v", err)
	}
}
