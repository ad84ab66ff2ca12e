package datadir

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/internal/testenv"
)

func TestCopyChecksMyISAM(t *testing.T) {
	root := t.TempDir()
	d, err := Open(root, Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if err = d.CreateSchema("s", 8); err == nil {
		_, err = makeFilled(d, "t", "MyISAM", 3)
	}
	for _, damaged := range []bool{false, true} {
		if damaged {
			err = os.Truncate(filepath.Join(root, "s/t.MYD"), 0)
		}
		s, failed := d.Snapshot()
		if err != nil || failed != nil {
			t.Fatal(err, failed)
		}
		if err := errors.Join(s.CopyChecked(func([]byte) error { return nil }), s.Close()); (MismatchError(err) != nil) != damaged {
			t.Errorf("damaged %v: %v", damaged, err)
		}
	}
}

// TestSnapshotIgnoresLaterChanges checks that a snapshot is not affected by any kind of file change, whether the change
// comes before or between the snapshot's reads.
func TestSnapshotIgnoresLaterChanges(t *testing.T) {
	random := rand.New(rand.NewPCG(uint64(testenv.Seed(t)), 1))
	noise := make([]byte, 3*readBytes)
	rand.NewChaCha8([32]byte{}).Read(noise)
	for range testenv.Scale(6, 200) {
		root := t.TempDir()
		folder, err := dio.Folder(root)
		if err = errors.Join(err, folder.MakeFolder("db"), os.WriteFile(filepath.Join(root, "bin.000001"), noise[:1], 0o600)); err != nil {
			t.Fatal(err)
		}
		d := &Dir{path: root, snapshots: newSnapshotFS(folder)}
		name := func(i int) string { return fmt.Sprintf("db/t%d.MYD", i) }
		var want []byte
		var open []dio.File
		for i := range 5 {
			content := noise[i : i+random.IntN(len(noise)-i)>>random.IntN(3)]
			f, err := d.snapshots.Open(name(i), dio.Create)
			if err != nil {
				t.Fatal(err)
			}
			f.WriteAt(content, 0)
			want, open = append(want, content...), append(open, f)
		}
		change := func() {
			f, at := open[random.IntN(len(open))], random.Int64N(int64(len(noise)))
			switch random.IntN(12) {
			case 0:
				f.Truncate(at)
			case 1:
				d.snapshots.Remove(name(random.IntN(7))) // it may be absent
			case 2:
				d.snapshots.Rename(name(random.IntN(7)), name(random.IntN(7)))
			case 3:
				if f, err := d.snapshots.Open(name(random.IntN(7)), dio.Create); err == nil {
					open = append(open, f)
				}
			case 4:
				f.WriteVec([][]byte{noise[9:99], noise[:preserveBytes]}, at)
			default:
				f.WriteAt(noise[7:7+random.IntN(3*preserveBytes)], at)
			}
		}
		s, err := d.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := d.Snapshot(); !errors.Is(err, ErrSnapshotOpen) {
			t.Errorf("a second snapshot: %v", err)
		}
		for range 10 {
			change()
		}
		var got []byte
		err = s.Copy(func(data []byte) error {
			got = append(got, data...)
			for range 5 {
				change()
			}
			return nil
		})
		if err = errors.Join(err, s.Close()); err != nil || len(s.Files()) != 6 || !bytes.Equal(got, want) {
			t.Fatalf("%v: %d bytes of %v, want %d equal ones", err, len(got), s.Files(), len(want))
		}
		for _, f := range open {
			f.Close()
		}
	}
}
