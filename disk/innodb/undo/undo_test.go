package undo

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/internal/testenv"
)

const keyFields, allFields, spacePages = 2, 1000, 256

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newWriter returns a Writer on a new system tablespace. All pages stay in its one mini-transaction.
func newWriter(t testing.TB) *Writer {
	system := must(tablespace.Create(buffer.New(16<<20), diotest.New(), "ibdata1", page.SpaceHeader{Pages: spacePages}, 1))
	w := &Writer{Pages: tablespace.NewWriter(), System: system}
	t.Cleanup(w.Pages.Drop)
	if err := w.Pages.NewSpace(system, spacePages, 0); err != nil {
		t.Fatal(err)
	}
	a := w.allocator()
	segment := a.CreateSegment()
	w.Rollback = must(a.AllocPage(segment))
	for must(a.AllocPage(segment)) < tablespace.TrxSystemPage {
	}
	rollback := w.Pages.InitPage(system, w.Rollback, 0).Data
	page.NewList(rollback[rollbackHistory:])
	for slot := range rollbackSlotCount {
		page.PutUint32(rollback[rollbackSlots+4*slot:], page.None)
	}
	const firstSegmentPage = page.DataOffset + 22 // in TRX_SYS_RSEGS
	page.PutUint32(w.Pages.InitPage(system, tablespace.TrxSystemPage, 0).Data[firstSegmentPage:], w.Rollback)
	return w
}

// image returns a file with the Writer's pages.
func (w *Writer) image() []byte {
	image := make([]byte, spacePages*page.Size)
	for id, d := range w.Pages.Copies {
		p := image[int(id.No)*page.Size:][:page.Size]
		copy(p, d.Data)
		page.Stamp(p, 1)
	}
	return image
}

// restart returns what Recover finds in the Writer's image.
func (w *Writer) restart() Found {
	folder := diotest.New()
	must(must(folder.Open("ibdata1", dio.Create)).WriteAt(w.image(), 0))
	return must(Recover(must(tablespace.Open(buffer.New(16<<20), folder, []string{"ibdata1"}, dio.ReadOnly, false))))
}

// anyNumber returns numbers of every encoded length.
func anyNumber(r *rand.Rand) uint64 { return r.Uint64() >> r.IntN(64) }

func anyValue(r *rand.Rand, lengthMin int) []byte {
	if lengthMin == 0 && r.IntN(8) == 0 {
		return nil
	}
	value := make([]byte, lengthMin+r.IntN(1<<r.IntN(10)))
	for i := range value {
		value[i] = byte(r.Uint32())
	}
	return value
}

func anyFields(r *rand.Rand) (fields []Field) {
	for range r.IntN(4) {
		f := Field{Position: r.IntN(allFields), Value: anyValue(r, 0)}
		if f.OffPage = r.IntN(6) == 0; f.OffPage {
			f.Value = anyValue(r, page.ReferenceLen)
		}
		fields = append(fields, f)
	}
	return fields
}

func anyRecord(r *rand.Rand, kind Type) *Record {
	record := &Record{Type: kind, Number: anyNumber(r), TableID: anyNumber(r), Key: [][]byte{anyValue(r, 1), anyValue(r, 0)}}
	if kind == Insert {
		return record
	}
	record.Deleted, record.TrxID, record.Previous = kind == Reinsert, anyNumber(r), Pointer(anyNumber(r))
	if kind != DeleteMark {
		record.Changed = anyFields(r)
	}
	if record.KeepsKeys = kind == Update && r.IntN(2) == 0; !record.KeepsKeys {
		record.Indexed = anyFields(r)
	}
	return record
}

// describe prints a record so that NULL differs from an empty value.
func describe(r *Record) string {
	text := fmt.Sprintf("%d %v %v %d %d %v %d %d %#v", r.Type, r.KeepsKeys, r.OffPage, r.Number, r.TableID, r.Deleted, r.TrxID, r.Previous, r.Key)
	for i, fields := range [][]Field{r.Changed, r.Indexed} {
		for _, f := range fields {
			text += fmt.Sprintf(" %d:%#v", i, f)
		}
	}
	return text
}

func wantRecord(t *testing.T, p []byte, at Pointer, want *Record) {
	t.Helper()
	var head, got Record
	if err := errors.Join(head.ParseHead(p, at), got.Parse(p, at, keyFields, allFields)); err != nil || describe(&got) != describe(want) || head.TableID != want.TableID {
		t.Fatalf("at %x: %v\n got %s\nwant %s", at, err, describe(&got), describe(want))
	}
}

// FuzzRoundTrip appends a record and parses it again. The same page with a changed byte may fail to parse, but must
// not panic.
func FuzzRoundTrip(f *testing.F) {
	for seed := range uint64(200) {
		f.Add(seed, uint16(seed), byte(seed*37))
	}
	f.Fuzz(func(t *testing.T, seed uint64, offset uint16, mask byte) {
		r, w := rand.New(rand.NewPCG(seed, 0)), newWriter(t)
		want := anyRecord(r, Insert+Type(seed%4))
		log := must(w.Create(1, want.Type == Insert))
		at := must(w.Append(&log, want))
		p, top, err := w.Top(&log)
		if err != nil || top != at || at.IsInsert() != (want.Type == Insert) || log.NeedsPurge != want.NeedsPurge() {
			t.Fatalf("appended at %x, but the top is %x, %v; log %+v", at, top, err, log)
		}
		wantRecord(t, p, at, want)
		p[at.offset()+int(offset)%(len(w.encoded)+4)] ^= mask
		if err := new(Record).Parse(p, at, keyFields, allFields); err != nil && !errors.Is(err, ErrCorrupt) {
			t.Fatal(err)
		}
	})
}

// TestLogsAcrossPages checks what rollback, purge and recovery read from logs of many pages.
func TestLogsAcrossPages(t *testing.T) {
	r, w := rand.New(rand.NewPCG(testenv.Seed(t), 0)), newWriter(t)
	inserts, updates, shared := must(w.Create(5, true)), must(w.Create(5, false)), must(w.CreateShared(4))
	records := map[*Log][]*Record{}
	for range 300 {
		for log, record := range map[*Log]*Record{&inserts: anyRecord(r, Insert), &updates: anyRecord(r, Update), &shared: anyRecord(r, DeleteMark)} {
			must(w.Append(log, record))
			records[log] = append(records[log], record)
		}
	}
	if _, err := w.Append(&inserts, &Record{Type: Insert, Key: [][]byte{make([]byte, page.Size)}}); !errors.Is(err, ErrRecordTooLong) {
		t.Errorf("a record longer than a page: %v", err)
	}
	wantFound := func(active []Logs, history ...Log) {
		t.Helper()
		if got, want := fmt.Sprint(w.restart()), fmt.Sprint(Found{w.Rollback, active, history}); got != want {
			t.Fatalf("recovered %s, want %s", got, want)
		}
	}
	wantFound([]Logs{{TrxID: 5, Insert: inserts, Update: updates}}, shared)

	for left := records[&inserts]; len(left) > 0; left = left[:len(left)-1] { // a rollback
		p, at, err := w.Top(&inserts)
		wantRecord(t, must(p, err), at, left[len(left)-1])
		must(0, w.Pop(&inserts, p, at))
	}
	if p, _, err := w.Top(&inserts); p != nil || err != nil || inserts.Pages != 1 || updates.Pages < 3 {
		t.Fatalf("after the rollback: %v, %+v; the update log is %+v", err, inserts, updates)
	}
	must(0, errors.Join(w.Free(inserts), w.Commit(&updates, 6)))
	wantFound(nil, shared, updates)

	for _, log := range []*Log{&shared, &updates} { // a purge
		left := records[log]
		must(0, w.purge(*log, func(at Pointer) {
			wantRecord(t, must(w.Pages.Modify(w.System, at.Page())).Data, at, left[0])
			left = left[1:]
		}))
		if len(left) > 0 {
			t.Fatalf("the purge missed %d records", len(left))
		}
	}
	wantFound(nil)
	if size := page.Uint32(must(w.Pages.Modify(w.System, w.Rollback)).Data[rollbackHistorySize:]); size != 0 {
		t.Errorf("the empty history list counts %d pages", size)
	}
}
