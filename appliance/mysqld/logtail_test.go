package mysqld

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"
)

func TestArchiverRefusesAHoleWithoutAChecksum(t *testing.T) {
	c := withInitFile(t, "", "--log-bin=bin", "--server-id=1", "--binlog-format=ROW")
	m, err := open(c, nil, slog.New(slog.DiscardHandler), func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	if err := m.engine.runAlone([]byte("CREATE DATABASE d; CREATE TABLE d.t (v TEXT); INSERT INTO d.t VALUES (REPEAT('x', 20000)); DROP TABLE d.t")); err != nil {
		t.Fatal(err)
	}
	tail := &LogTail{server: m, settings: m.engine.ReplaySettings().Digest()}
	defer tail.Close()
	zeroAndRead := func(file string, fromEnd, size int) error {
		data, err := os.ReadFile(m.binlogDir() + file)
		if err != nil {
			t.Fatal(err)
		}
		clear(data[len(data)-fromEnd:][:size])
		if err := os.WriteFile(m.binlogDir()+file, data, 0o600); err != nil {
			t.Fatal(err)
		}
		_, _, err = tail.Read(t.Context(), LogCursor{}, func(_ string, event []byte) error {
			if bytes.Contains(event, make([]byte, 512)) {
				t.Error("the hole was copied")
			}
			return nil
		})
		return err
	}
	const recordSize = 24
	if err := zeroAndRead("/bin.crc-000001", 2*recordSize, recordSize); err != nil {
		t.Fatalf("an intact INSERT without its checksum: %v", err)
	}
	if err := zeroAndRead("/bin.000001", 10000, 1024); !errors.Is(err, ErrLogGap) || !strings.Contains(err.Error(), "with zeros") {
		t.Errorf("got %v", err)
	}
}
