package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pandabeardb/panda/slab/effects/record"
)

func writeTestFile(t *testing.T, name string, content []byte) {
	if err := os.MkdirAll(filepath.Dir(name), dirMode); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, content, fileMode); err != nil {
		t.Fatal(err)
	}
}

// withSums gives each line its checksum, so that the fuzzer's input passes the checksum test.
func withSums(text []byte) (journal []byte) {
	for line := range bytes.SplitSeq(text, []byte("\n")) {
		journal = fmt.Appendf(journal, "%08x %s\n", crc32.Checksum(line, castagnoli), line)
	}
	return journal
}

// FuzzArchive lists, verifies and searches an archive with arbitrary JOURNAL, REACH and ARCHIVE files.
func FuzzArchive(f *testing.F) {
	f.Add([]byte(`{"from":"2026-01-01T00:00:00Z","slots":"AQ==","era":{"number":1}}`+"\n"+
		`{"at":"2026-01-01T00:00:02Z","through":"2026-01-01T00:00:01Z","files":[{"name":"changes","size":0,"crc32c":0,"cursor":{}}]}`),
		[]byte(`{"era":1,"through":"2026-01-01T00:00:01Z"}`), fmt.Appendf(nil, archiveText, "x"), true)
	f.Fuzz(func(t *testing.T, journal, reach, head []byte, summed bool) {
		if summed {
			journal, reach = withSums(journal), withSums(reach)
		}
		a := &Archive{Dir: t.TempDir()}
		writeTestFile(t, filepath.Join(a.Dir, archiveName), head)
		if opened, err := OpenArchive(a.Dir); err == nil && opened.text != string(head) {
			t.Fatalf("%q was read as %q", head, opened.text)
		}
		for _, part := range []string{keysPart, tablesPart} {
			writeTestFile(t, filepath.Join(a.Dir, part, seriesNameLayout, journalName), journal)
			writeTestFile(t, filepath.Join(a.Dir, part, reachName), reach)
			chosen, at, err := new(restorer).find(a, part, time.Time{})
			for s := range chosen {
				if err == nil && !s.covers(at) {
					t.Fatalf("%v was chosen for %v", s, at)
				}
			}
			l, _ := listSeries(a.Dir, part)
			l.expired(part, at, time.Hour, 1)
		}
		a.Verify(context.Background(), new(Progress))
	})
}

// FuzzManifest opens and verifies a backup with an arbitrary manifest.
func FuzzManifest(f *testing.F) {
	f.Add(1, []byte(`{"keys":{"nodes":[{"files":[{"name":"keys/0-0.keys","size":1}]}]},"tables":{"files":[{"name":"mysql/ibdata1"},{"name":"mysql/d/"}]}}`))
	f.Add(2, []byte(`{"layout":{},"tables":{},"shards":[{"shard":1,"files":[{"name":"mysql-shards/1/../../x"}]}]}`))
	f.Fuzz(func(t *testing.T, version int, body []byte) {
		dir := t.TempDir()
		writeTestFile(t, filepath.Join(dir, manifestName), append(fmt.Appendf(nil, manifestHeader, version, fmt.Sprintf("%x", sha256.Sum256(body))), body...))
		b, err := Open(dir)
		if err != nil {
			return
		}
		for _, file := range b.Files() {
			if !filepath.IsLocal(file.Name) {
				t.Fatalf("%q was accepted", file.Name)
			}
		}
		b.Verify(context.Background(), new(Progress))
	})
}

// FuzzChanges splits an arbitrary log of keys into key files. One record is given a correct checksum.
func FuzzChanges(f *testing.F) {
	set := record.Append(nil, &record.Record{Kind: record.KindSet, Stamp: 1 << 14, DB: databaseTable, Key: []byte("k"), Value: []byte{1, 0}})
	var log bytes.Buffer
	writeFrame(&log, frameScan, set)
	writeMessage(&log, report{Keys: &keyState{Databases: []uint16{1}}})
	writeFrame(&log, frameGroup, append(make([]byte, timeBytes), set...))
	f.Add(log.Bytes(), uint8(record.KindSet), uint64(1<<14), []byte("value"))
	f.Fuzz(func(t *testing.T, log []byte, kind uint8, stamp uint64, value []byte) {
		dir := t.TempDir()
		writeTestFile(t, filepath.Join(dir, keysDir, "other"), nil)
		w, err := newKeyWriter(dir, 0, &description{})
		if err != nil {
			t.Fatal(err)
		}
		defer w.abandon()
		k := &keyReader{until: time.Unix(1, 0), slots: newSlotSet([]uint16{0, 1}), out: w}
		k.add(frameGroup, record.Append(binary.LittleEndian.AppendUint64(nil, 0), &record.Record{Kind: record.Kind(kind), Stamp: stamp, DB: databaseTable, Value: value}))
		for in := newFrameReader(bytes.NewReader(log)); err == nil; {
			var payload []byte
			if kind, payload, err = in.next(); err == nil {
				err = k.add(kind, payload)
			}
		}
		if err == io.EOF {
			if err := w.finish(); err != nil {
				t.Fatal(err)
			}
		}
	})
}
