package csv

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

// work runs statements of each kind, until one fails.
func work(folder dio.FS, boot uint32) error {
	e := New(folder, true, boot, nil)
	for _, steps := range []string{"iiuidi", "ui", "t", "idi"} {
		if steps == "t" {
			if err := e.Truncate(definition()); err != nil {
				return err
			}
			continue
		}
		r, _ := e.Open(definition())
		x, _ := e.Begin(disk.TransactionOptions{})
		for i, step := range steps {
			var err error
			switch first := (&disk.Row{ID: make([]byte, 8)}); step {
			case 'i':
				err = x.Insert(r, row(i, "new"))
			case 'u':
				err = x.Update(r, first, row(i, "changed"))
			case 'd':
				err = x.Delete(r, first)
			}
			if err = errors.Join(err, x.Commit()); err != nil {
				return err
			}
		}
		if err := r.Close(); err != nil {
			return err
		}
	}
	return nil
}

// Neither a kill nor a power failure at any moment leaves a file that fails its checksums.
func TestCrashCausesNoMismatch(t *testing.T) {
	const boot = 1
	tears := diotest.Tears(1)
	for calls := 1; ; calls++ {
		folder := diotest.New()
		if err := New(folder, true, boot, nil).Create(definition(), nil); err != nil {
			t.Fatal(err)
		}
		folder.StopAt(calls)
		failed := work(folder, boot)
		if err := New(folder.Crash(tears[2]), true, boot, nil).Verify(definition()); err != nil { // this tear keeps all writes
			t.Errorf("killed after %d calls: %v", calls, err)
		}
		for _, tear := range tears {
			if err := New(folder.Crash(tear), true, boot+1, nil).Verify(definition()); err != nil {
				t.Errorf("power failure %v after %d calls: %v", tear, calls, err)
			}
		}
		if failed == nil {
			return
		}
	}
}

// If an open table's file is damaged beyond a scan's first read, the file must not be rewritten with a valid checksum.
func TestDamageIsNotRewritten(t *testing.T) {
	folder, text := diotest.New(), strings.Repeat("1,a,a,1\n", readBytes)
	write(t, folder, "t.CSV", text)
	r, x := begin(t, folder)
	if err := x.Update(r, &disk.Row{ID: make([]byte, 8)}, row(2, "b")); err != nil {
		t.Fatal(err)
	}
	damaged := text[:len(text)-2] + "9\n"
	write(t, folder, "t.CSV", damaged)
	if _, err := read(t, r); err == nil {
		t.Error("a scan accepts the file")
	}
	if err := x.Commit(); err == nil || textOf(t, folder, "t.CSV") != damaged {
		t.Errorf("the file was rewritten: %v", err)
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	if err := New(folder, false, 0, nil).Verify(definition()); !errors.Is(err, ErrMismatch) {
		t.Errorf("after closing: %v", err)
	}
}

// An insert does not read a large file, and does not hide damage in that file.
func TestDeferredVerification(t *testing.T) {
	folder, text := diotest.New(), strings.Repeat("1,a,a,1\n", eagerBytes/4)
	write(t, folder, "t.CSV", text)
	insert := func() disk.OpenTable {
		r, x := begin(t, folder)
		if err := errors.Join(x.Insert(r, row(2, "b")), x.Commit()); err != nil {
			t.Fatal(err)
		}
		return r
	}
	insert().Close()
	r := insert()
	if rows, err := read(t, r); len(rows) != eagerBytes/4+2 || err != nil {
		t.Fatalf("%d rows, %v", len(rows), err)
	}
	r.Close()
	write(t, folder, "t.CSV", "9"+textOf(t, folder, "t.CSV")[1:])
	insert().Close()
	r, _ = begin(t, folder)
	if _, err := r.Scan(&disk.Scan{Index: -1}); err == nil {
		t.Error("a scan accepts the file")
	}
}

// A table without checksums would get new ones, for rows that nobody has verified.
func TestUnreadableChecksumsAreNotMissing(t *testing.T) {
	folder := diotest.New()
	write(t, folder, "t.CSM", "unread")
	folder.Before(func(e diotest.Event) error {
		if e.Call == "read" {
			return syscall.EIO
		}
		return nil
	})
	if _, err := loadMeta(folder, "t"); !errors.Is(err, syscall.EIO) {
		t.Error(err)
	}
}
