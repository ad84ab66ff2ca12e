package inventory

import (
	"reflect"
	"testing"
)

// FuzzStored checks that an inventory that is accepted reads back after it is written again.
func FuzzStored(f *testing.F) {
	f.Add(append((&head{boot: 7, isRunning: true, innodbLeaseNS: 9}).append(nil), "a 1 2 3 \"d/t.MYD\"\n! \"why\"\nb 4 5 6 \"ibdata1\"\nc 7"...))
	f.Fuzz(func(t *testing.T, text []byte) {
		s, ok := parseStored(text)
		if !ok {
			return
		}
		written := appendReason(s.head.append(nil), s.unreported)
		for _, e := range s.tables {
			written = appendEntry(written, e)
		}
		for name, fingerprint := range s.innodb {
			written = appendEntry(written, &entry{name: name, state: 'a', fingerprint: fingerprint})
		}
		if again, ok := parseStored(written); !ok || !reflect.DeepEqual(again, s) {
			t.Fatalf("%+v is written as %q, and reads back as %+v", s, written, again)
		}
	})
}
