package csv

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"reflect"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

// FuzzMeta opens a table with any .CSM file, whose own checksum is made valid, and any .CSV file. The .CSM file must
// read back. Rows that do not match its checksums must be refused, and a repair must leave no mismatch.
func FuzzMeta(f *testing.F) {
	const boot, rows = 1, "1,a,a,1\n2,b,b,2\n"
	var whole, half prefix
	whole.add([]byte(rows))
	half.add([]byte(rows[:8]))
	for _, m := range []meta{
		{2, true, nil}, {3, true, nil}, {-1, true, nil},
		{2, true, &checksums{Synced: whole, Written: whole}},
		{1, false, &checksums{Synced: half, Written: whole, Boot: boot}},
		{2, false, &checksums{Synced: prefix{Size: -1}, Next: whole, IsReplacing: true}},
		{2, true, &checksums{Synced: prefix{Size: 1 << 62}}},
	} {
		folder := diotest.New()
		if err := writeMeta(folder, "t", m, false); err != nil {
			f.Fatal(err)
		}
		file, _ := folder.Open("t"+metaEnd, 0)
		data := make([]byte, 512)
		n, _ := file.ReadAt(data, 0)
		f.Add(data[:n], rows)
		f.Add(data[:n], rows[:12])
	}
	f.Fuzz(func(t *testing.T, data []byte, rows string) {
		if end := metaBytes + binary.Size(checksums{}); len(data) >= end {
			data = append([]byte{}, data...)
			binary.LittleEndian.PutUint32(data[metaSums+len(sumsMagic):], crc32.Checksum(data[metaBytes:end], castagnoli))
		}
		folder := diotest.New()
		write(t, folder, "t"+metaEnd, string(data))
		write(t, folder, "t"+dataEnd, rows)
		m := readMeta(folder, "t")
		if err := writeMeta(folder, "u", m, false); err != nil || m.rows < 0 || !reflect.DeepEqual(readMeta(folder, "u"), m) {
			t.Fatalf("%+v reads back as %+v, %v", m, readMeta(folder, "u"), err)
		}
		matches := func(p prefix) bool {
			return p.Size >= 0 && p.Size <= int64(len(rows)) && p.Sum == crc32.Checksum([]byte(rows[:p.Size]), castagnoli)
		}
		reader := New(folder, false, boot, nil)
		isDamaged := m.sums != nil && !matches(m.sums.current(boot)) && !(m.sums.IsReplacing && matches(m.sums.Next))
		if err := reader.Verify(definition()); errors.Is(err, ErrMismatch) != isDamaged {
			t.Fatalf("%q with %+v: %v", rows, m.sums, err)
		}
		if _, err := New(folder, true, boot, nil).Repair(definition()); err != nil {
			return
		}
		r, err := reader.Open(definition())
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		if _, err := r.Scan(&disk.Scan{Index: -1}); err != nil {
			t.Fatalf("after the repair: %v", err)
		}
		if _, err := read(t, r); err != nil && !errors.Is(err, ErrLine) {
			t.Fatalf("after the repair: %v", err)
		}
	})
}
