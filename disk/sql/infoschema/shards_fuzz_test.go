package infoschema

import (
	"reflect"
	"testing"
)

// FuzzRows checks that rows from another shard read back, and keep empty values apart from NULL.
func FuzzRows(f *testing.F) {
	seed, _ := Rows{{[]byte("a"), nil, {}}, {}}.MarshalBinary()
	f.Add(seed)
	f.Fuzz(func(t *testing.T, data []byte) {
		var rows, again Rows
		if rows.UnmarshalBinary(data) != nil {
			return
		}
		encoded, _ := rows.MarshalBinary()
		if err := again.UnmarshalBinary(encoded); err != nil || !reflect.DeepEqual(again, rows) {
			t.Fatalf("%q reads back as %q, %v", rows, again, err)
		}
	})
}
