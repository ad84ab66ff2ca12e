package datadir

import (
	"errors"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
)

func TestPendingDDLOfMySQLIsRefused(t *testing.T) {
	m := diotest.New()
	d := openWithSchema(t, m)
	for types, want := range map[string]error{"": nil, "lli": nil, "lle": errMySQLDDLPending, "el": errMySQLDDLPending} {
		log := make([]byte, (1+len(types))*mysqlDDLBlockBytes)
		log[0] = byte(len(types))
		for i := range types {
			log[(1+i)*mysqlDDLBlockBytes] = types[i]
		}
		mustSucceed(t, d.writeNamedFile(mysqlDDLLogFile, log))
		if _, err := reopen(m.Crash(keepAll)); !errors.Is(err, want) {
			t.Errorf("entries of the types %q: have %v, want %v", types, err, want)
		}
	}
}
