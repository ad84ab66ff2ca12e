package disk

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/diskfs/go-diskfs/partition/gpt"
)

func newDisk(t *testing.T, size int64) *os.File {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "disk"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	if err := f.Truncate(size); err != nil {
		t.Fatal(err)
	}
	return f
}

// layOut changes a disk's table as Prepare does, and returns each partition's name, start and end in MiB.
func layOut(t *testing.T, f *os.File, formatted bool) string {
	t.Helper()
	d, err := readTable(f, 512)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.layOut(f); err != nil {
		return err.Error()
	}
	if formatted {
		for _, p := range d.gpt.Partitions {
			p.Name = strings.TrimSuffix(p.Name, newSuffix)
		}
	}
	if err := d.write(f); err != nil {
		t.Fatal(err)
	}
	return list(t, f)
}

func list(t *testing.T, f *os.File) string {
	t.Helper()
	d, err := readTable(f, 512)
	if err != nil {
		t.Fatal(err)
	}
	text := ""
	for _, p := range d.gpt.Partitions {
		text += fmt.Sprintf("%s %d-%d; ", p.Name, p.Start/2048, (p.End+1)/2048)
	}
	return text
}

// writeImage writes the start of an image to the disk.
func writeImage(t *testing.T, f *os.File) {
	t.Helper()
	d := &table{sector: 512, size: 40 * mib, gpt: &gpt.Table{}}
	p := &gpt.Partition{Index: 1, Start: 2048, End: 36*2048 - 1, Type: gpt.EFISystemPartition, Name: bootName}
	d.gpt.Partitions = append(d.gpt.Partitions, p)
	if err := d.write(f); err != nil {
		t.Fatal(err)
	}
}

// TestFirstStart follows a disk from a fresh image through its first boots, an enlargement and a new image.
func TestFirstStart(t *testing.T) {
	f := newDisk(t, 2<<30)
	writeImage(t, f)
	want := func(got, text string) {
		t.Helper()
		if got != text {
			t.Fatalf("have %s\nwant %s", got, text)
		}
	}
	want(layOut(t, f, false), "panda 1-36; panda-later-new 64-320; panda-data-new 320-2047; ")
	want(layOut(t, f, true), "panda 1-36; panda-later 64-320; panda-data 320-2047; ")
	if err := f.Truncate(3 << 30); err != nil {
		t.Fatal(err)
	}
	want(layOut(t, f, true), "panda 1-36; panda-later 64-320; panda-data 320-3071; ")
	if err := f.Truncate(3<<30 + 10*mib); err != nil { // too little to grow the partition
		t.Fatal(err)
	}
	want(layOut(t, f, true), "panda 1-36; panda-later 64-320; panda-data 320-3071; ")

	superblock := make([]byte, 1024)
	superblock[0x38], superblock[0x39] = 0x53, 0xef
	copy(superblock[0x78:], dataName)
	if _, err := f.WriteAt(superblock, dataBegin+1024); err != nil {
		t.Fatal(err)
	}
	writeImage(t, f)
	want(layOut(t, f, false), "panda 1-36; panda-later-new 64-320; panda-data 320-3081; ")
}

// A foreign disk is refused unless it is empty, and an empty disk gets only a data partition.
func TestForeignDisk(t *testing.T) {
	f := newDisk(t, 2<<30)
	if got := layOut(t, f, false); got != "panda-data-new 1-2047; " {
		t.Errorf("an empty disk gets %s", got)
	}
	f = newDisk(t, 2<<30)
	if _, err := f.WriteAt([]byte("XFSB"), 4096); err != nil {
		t.Fatal(err)
	}
	if _, err := readTable(f, 512); err == nil || !strings.Contains(err.Error(), "left alone") {
		t.Errorf("a disk that is in use: %v", err)
	}
	f = newDisk(t, 2<<30)
	d := &table{sector: 512, size: 2 << 30, gpt: &gpt.Table{}}
	for i, name := range []string{"root", "home"} {
		begin := uint64(1+i*1000) * 2048
		d.gpt.Partitions = append(d.gpt.Partitions, &gpt.Partition{Index: i + 1, Start: begin, End: begin + 500*2048 - 1, Type: gpt.LinuxFilesystem, Name: name})
	}
	if err := d.write(f); err != nil {
		t.Fatal(err)
	}
	before := list(t, f)
	if got := layOut(t, f, false); !strings.Contains(got, "left alone") || list(t, f) != before {
		t.Errorf("a disk with partitions: %s, then %s", got, list(t, f))
	}
}

// If the primary table is torn, the backup is used and the primary is rewritten.
func TestCutOffTable(t *testing.T) {
	f := newDisk(t, 2<<30)
	want := layOut(t, f, true)
	if _, err := f.WriteAt(make([]byte, 512), 1024); err != nil { // the first partition's entry
		t.Fatal(err)
	}
	d, err := readTable(f, 512)
	if err != nil || !d.changed {
		t.Fatalf("read error %v, needs rewriting: %v", err, d != nil && d.changed)
	}
	if err := d.write(f); err != nil {
		t.Fatal(err)
	}
	if d, err = readTable(f, 512); err != nil || d.changed || list(t, f) != want {
		t.Errorf("%v, %s; want %s", err, list(t, f), want)
	}
}

// A foreign partition next to ours is kept, and limits the growth of the data partition.
func TestNeighbours(t *testing.T) {
	f := newDisk(t, 2<<30)
	d := &table{sector: 512, size: 2 << 30, gpt: &gpt.Table{}}
	for i, p := range []struct {
		name       string
		begin, end uint64
	}{{bootName, 1, 36}, {dataName, 320, 1000}, {"swap", 1500, 2000}} {
		d.gpt.Partitions = append(d.gpt.Partitions, &gpt.Partition{Index: i + 1, Start: p.begin * 2048, End: p.end*2048 - 1, Type: gpt.LinuxFilesystem, Name: p.name})
	}
	if err := d.write(f); err != nil {
		t.Fatal(err)
	}
	layOut(t, f, true)
	if got := list(t, f); !strings.Contains(got, "panda-data 320-1500; swap 1500-2000; ") {
		t.Errorf("have %s", got)
	}
}
