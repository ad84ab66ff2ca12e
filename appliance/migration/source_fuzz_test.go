package migration

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// FuzzSource reads its input as each thing that a master sends: INFO, a dump, and a command of the replication stream,
// whose words are separated by spaces. The dump must be a part of the input, and only an expiry time may change a command.
func FuzzSource(f *testing.F) {
	const at, huge = "1750000001000", "9223372036854775807"
	for _, text := range []string{
		"# Keyspace\r\ndb0:keys=1,expires=0\r\nslave0:ip=a,lag=1\r\ncmdstat_flushall:calls=2\r\n", "\n$5\r\nREDIS", "$EOF:mark\r\nREDISmark", "$-8\n",
		"SET k v IFEQ x PXAT " + at, "SETEX k 1 v", "MSETEX 2 a 1 b 2 PXAT " + at, "RESTORE k 5 payload", "COPY a b DB 1", "SWAPDB 0 1",
		"HSETEX k FIELDS 1 f v PXAT " + at, "HPEXPIREAT k " + at + " GT FIELDS 1 f",
		"MSETEX " + huge + " a", "HSETEX k FIELDS 4611686018427387904 f v", "HPEXPIREAT k 1 FIELDS " + huge + " f", "connected_slaves:" + huge,
	} {
		f.Add([]byte(text))
	}
	folder := f.TempDir()
	f.Fuzz(func(t *testing.T, data []byte) {
		info := parseInfo(string(data))
		info.keys()
		info.flushes()
		info.importLags()
		checkDump(t, folder, data)

		m := newMigration(&Config{}, &Progress{})
		m.beganMS, m.postpones, m.isRestorable = 1750000000000, true, true // so it needs no target
		args := bytes.Split(data, []byte(" "))
		name, before := strings.ToUpper(string(args[0])), fmt.Sprintf("%q", args)
		after := fmt.Sprintf("%q", m.postponeCommand(name, args))
		hasTime := strings.Contains(name, "SET") || strings.Contains(name, "EXPIRE") || name == "RESTORE"
		if fmt.Sprintf("%q", args) != before || after != before && !hasTime {
			t.Fatalf("%s becomes %s, and leaves %q", before, after, args)
		}
	})
}

func checkDump(t *testing.T, folder string, data []byte) {
	if !bytes.Contains(data, []byte("$")) {
		return
	}
	dump, err := newSpool(folder)
	if err != nil {
		t.Fatal(err)
	}
	defer dump.close()
	s := &source{dump: dump}
	if s.receiveDump(t.Context(), &link{in: bufio.NewReader(iotest.HalfReader(bytes.NewReader(data)))}) != nil {
		return
	}
	dump.end(io.EOF)
	if got, err := io.ReadAll(dump); err != nil || !bytes.Contains(data, got) || s.total.Load() != 0 && s.total.Load() != int64(len(got)) {
		t.Fatalf("a dump of %d bytes is %q, %v", s.total.Load(), got, err)
	}
}
