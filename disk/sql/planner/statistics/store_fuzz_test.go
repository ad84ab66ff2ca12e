package statistics

import (
	"encoding/binary"
	"hash/crc32"
	"reflect"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// FuzzFile reads its input as a statistics file with a valid checksum, and as the rows of a sample, which must read back.
func FuzzFile(f *testing.F) {
	rows := appendRows(nil, []disk.Row{{Values: [][]byte{{1}, nil}}, {Form: disk.FormRow, Values: [][]byte{{}, []byte("b")}}})
	f.Add(rows)
	f.Add(appendBytes(append(appendBytes(nil, []byte("d/t")), 1, 2, 3), rows))
	f.Fuzz(func(t *testing.T, data []byte) {
		file := append([]byte(fileMagic), data...)
		new(Store).Load(binary.LittleEndian.AppendUint32(file, crc32.ChecksumIEEE(file)), func(string) bool { return true })
		rows := parseRows(data, 2)
		if again := parseRows(appendRows(nil, rows), 2); !reflect.DeepEqual(again, rows) {
			t.Fatalf("%v reads back as %v", rows, again)
		}
	})
}
