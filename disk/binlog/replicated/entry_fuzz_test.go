package replicated

import (
	"encoding/binary"
	"reflect"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// FuzzEntry checks that a proposal is refused as unknown, or reads back after it is encoded again.
func FuzzEntry(f *testing.F) {
	encode := func(e *Entry) []byte {
		data := e.appendHeader(nil)
		if e.HasResults {
			data = append(binary.AppendUvarint(data, uint64(len(e.Cascades))), e.Cascades...)
		}
		return append(data, e.Events...)
	}
	f.Add(encode(&Entry{Events: []byte("events"), offset: 300}))
	f.Add(encode(&Entry{Source: &disk.SourcePosition{Mark: 2}, Note: []byte("note"), Mark: 1, HasResults: true, Cascades: []byte("rows")}))
	f.Add([]byte("\x01" + `{"next":{"name":"log.2","head":"AA=="},"gtid_purged":"00000000-0000-0000-0000-000000000001:1-2","note":"AQ=="}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		e, err := ParseEntry(7, data)
		if err != nil && err != ErrUnknownEntry {
			t.Fatal(err)
		}
		if err != nil || e.IsControl() {
			return
		}
		if again, err := ParseEntry(7, encode(&e)); err != nil || !reflect.DeepEqual(again, e) {
			t.Fatalf("%+v reads back as %+v, %v", e, again, err)
		}
	})
}
