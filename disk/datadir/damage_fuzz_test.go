package datadir

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/disktest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// FuzzDefinition parses arbitrary .frm files and writes them back.
func FuzzDefinition(f *testing.F) {
	for name, data := range disktest.Files() {
		if !strings.HasPrefix(name, "ib") && len(data) < 20000 && !strings.HasSuffix(name, ".MYD") {
			f.Add(data)
		}
	}
	f.Fuzz(func(_ *testing.T, data []byte) {
		if t, err := frm.Parse(data); err == nil {
			frm.AppendCreate(nil, t, nil)
			frm.Append(nil, t)
		}
		if v, err := frm.ParseView(data); err == nil {
			frm.AppendCreateView(nil, v, "a", "b")
		}
		if triggers, err := frm.ParseTriggers(data); err == nil {
			frm.AppendTriggers(nil, triggers)
		}
		if partitions, err := frm.ParsePartitions(data); err == nil {
			frm.AppendPartitions(nil, partitions)
		}
		u := frm.ParseUnion(data)
		u.Options()
		frm.ParseSchema(data)
	})
}

// readPatched scans a table through one of its keys after some bytes of the table's file were replaced. The scan may
// return anything, but it must terminate. The parameter `how` selects the key, and whether damage is skipped.
func readPatched(t *testing.T, name string, data []byte, how uint8) {
	folder := disktest.Files().With("f/"+name, data)
	delete(folder, "ibdata1")
	table, _, _ := strings.Cut(name, ".")
	var damaged func(error)
	if how&4 != 0 {
		damaged = func(error) {}
	}
	d, err := openMemory(folder, damaged)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	const most = 1 << 20
	if rows, _ := readTable(d, table, int(how&3)-1, most); len(rows) == most {
		t.Errorf("%s: the scan has not ended after %d rows", name, most)
	}
}

// patch applies a sequence of edits to a file. Each edit is an offset (4 bytes), a length (1 byte) and the new bytes.
func patch(data, changes []byte) []byte {
	data = slices.Clone(data)
	for len(changes) > 5 {
		at, n := int(binary.BigEndian.Uint32(changes))%len(data), int(changes[4])%32+1
		changes = changes[5:]
		n = min(n, len(changes))
		copy(data[at:], changes[:n])
		changes = changes[n:]
	}
	return data
}

func addPatches(f *testing.F, files []string) {
	for i, name := range files {
		size := len(disktest.Files()["f/"+name])
		for at := 0; at < size; at += size/7 + 1 {
			change := binary.BigEndian.AppendUint32(nil, uint32(at+i))
			f.Add(uint8(i+at%8<<4), append(change, 3, 0xff, 0, 1, 0x80))
		}
	}
}

// FuzzPages reads InnoDB tables whose pages have arbitrary contents but valid checksums.
func FuzzPages(f *testing.F) {
	files := []string{"compact.ibd", "redundant.ibd", "dynamic_.ibd", "compressed_.ibd"}
	addPatches(f, files)
	f.Fuzz(func(t *testing.T, which uint8, changes []byte) {
		name := files[int(which&15)%len(files)]
		data := patch(disktest.Files()["f/"+name], changes)
		size := page.Size
		if name == "compressed_.ibd" {
			size = 4096
		}
		for at := 0; at+size <= len(data); at += size {
			p := data[at : at+size]
			if size == page.Size {
				page.Stamp(p, page.LSN(p))
			} else {
				binary.BigEndian.PutUint32(p, page.CompressedChecksum(p))
			}
		}
		readPatched(t, name, data, which>>4)
	})
}

// FuzzMyISAM reads MyISAM tables whose files have arbitrary contents.
func FuzzMyISAM(f *testing.F) {
	files := []string{"mydynamic.MYD", "mydynamic.MYI", "mykeys.MYI", "mypacked.MYD", "mypacked.MYI", "fixed_.MYI", "fixed_.MYD"}
	addPatches(f, files)
	f.Fuzz(func(t *testing.T, which uint8, changes []byte) {
		name := files[int(which&15)%len(files)]
		readPatched(t, name, patch(disktest.Files()["f/"+name], changes), which>>4)
	})
}
