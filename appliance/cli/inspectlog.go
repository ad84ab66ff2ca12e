package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/disk/effectlog"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const inspectLogLong = `Show the log of a persistent keyspace (persist.mode = log): its segments, their frames
and records, and any damage. FOLDER is a data folder, which a server may be using;
FILE is one segment.

Each record's line shows its offset in the file, its number in the segment, its operation,
slot and sequence, and the key. Unprintable bytes are escaped. In an interrupted log, the
bytes after the last complete frame are reported as torn; they do not count as damage.

--json prints one object per line: segments, frames, records, damage, and finally a
summary. The field "type" identifies each. A key or value that is not UTF-8 is escaped, and
"escaped" is then true. --summary omits frames and records, and counts records by kind.

Exit code: 0 no damage, 1 damaged or unreadable, 64 wrong arguments.`

func newInspectLog(code *int, stderr io.Writer) *cobra.Command {
	var o inspectOptions
	c := &cobra.Command{
		Use:     "log FILE|FOLDER",
		Short:   "Show the segments, frames and records of a log, and report damage",
		Long:    inspectLogLong,
		Example: "  panda inspect log /var/lib/panda\n  panda inspect log --json 0000000000000007.log | jq 'select(.type == \"damage\")'",
		Args:    cobra.ExactArgs(1),
		PreRunE: func(_ *cobra.Command, args []string) error { return switchValue(args, "json") },
		Run: func(c *cobra.Command, args []string) {
			if err := inspectLog(args[0], o, c.OutOrStdout()); err != nil {
				fmt.Fprintf(stderr, "panda: inspect: %v\n", err)
				*code = config.ExitFailure
			}
		},
	}
	o.flags(c)
	c.Flags().BoolVar(&o.summary, "summary", false, "print segments, damage and totals only")
	return c
}

// A logLister prints a log.
type logLister struct {
	*lister
	values  bool
	brief   bool // no frames, no records
	summary logSummary
}

type logSummary struct {
	Type     string         `json:"type"`
	Segments int            `json:"segments"`
	Frames   int            `json:"frames"`
	Records  int            `json:"records"`
	Kinds    map[string]int `json:"kinds,omitempty"` // record counts by kind, with --summary
	Epoch    record.Group   `json:"epoch"`           // the last complete epoch
	Damaged  int            `json:"damaged"`
	Torn     bool           `json:"torn"`
}

// inspectLog prints a log. If there is damage, the error gives the count.
func inspectLog(path string, o inspectOptions, stdout io.Writer) error {
	disk, name, err := openInspected(path)
	if err != nil {
		return err
	}
	l := &logLister{lister: o.lister(stdout), values: o.values, brief: o.summary}
	s := &l.summary
	tail, err := effectlog.Inspect(disk, ".", name, &effectlog.Inspector{Segment: l.segment, Frame: l.frame, Damage: l.damage})
	if damage := (*effectlog.DamageError)(nil); errors.As(err, &damage) {
		l.damage(damage)
		err = nil
	}
	if tail != nil && tail.Torn != nil {
		s.Torn = true
		l.place("torn", tail.Torn)
	}
	if o.summary && !o.json {
		for _, kind := range slices.Sorted(maps.Keys(s.Kinds)) {
			l.print(nil, "%12d  %s", s.Kinds[kind], kind)
		}
	}
	s.Type = "summary"
	l.print(s, "%d segments, %d frames, %d records, up to epoch %d; %d damaged", s.Segments, s.Frames, s.Records, s.Epoch, s.Damaged)
	err = cmp.Or(err, l.flush())
	switch {
	case err != nil:
		return err
	case s.Segments == 0 && s.Damaged == 0:
		return fmt.Errorf("%s: no log segment found", path)
	case s.Damaged > 0:
		return fmt.Errorf("%s: damaged places: %d", path, s.Damaged)
	}
	return nil
}

func (l *logLister) segment(s *effectlog.Segment) {
	l.summary.Segments++
	object := struct {
		Type     string       `json:"type"`
		File     string       `json:"file"`
		Serial   uint64       `json:"serial"`
		Identity string       `json:"identity"`
		First    record.Group `json:"first_epoch"`
		Bytes    int64        `json:"bytes"`
		Blank    bool         `json:"blank,omitempty"`
	}{"segment", s.File, s.Serial, fmt.Sprintf("%016x", s.Identity), s.First, s.Bytes, s.Blank}
	if s.Blank {
		l.print(object, "segment %s: %d bytes, preallocated and unused", s.File, s.Bytes)
		return
	}
	l.print(object, "segment %s: %d bytes, identity %s, epochs from %d", s.File, s.Bytes, object.Identity, s.First)
}

func (l *logLister) frame(f *effectlog.Frame) {
	l.summary.Frames++
	if f.Last {
		l.summary.Epoch = max(l.summary.Epoch, f.Group)
	}
	if l.brief {
		l.countParts(f)
		return
	}
	kind := "frame"
	switch {
	case f.End:
		kind = "end"
	case f.Note:
		kind = "note"
	}
	object := struct {
		Type    string       `json:"type"`
		File    string       `json:"file"`
		Offset  int64        `json:"offset"`
		Bytes   int64        `json:"bytes"`
		First   record.Group `json:"first_epoch"`
		Epoch   record.Group `json:"epoch"`
		Last    bool         `json:"whole"`
		Durable record.Group `json:"durable"`
		Records int          `json:"records"`
	}{kind, f.File, f.Offset, f.Bytes, f.First, f.Group, f.Last, f.Durable, f.Records}
	switch {
	case kind != "frame":
		l.print(object, "  %s at %d: durable up to %d", kind, f.Offset, f.Durable)
	case f.Last:
		l.print(object, "  frame at %d: epochs %d to %d, %d records, %d bytes, durable up to %d", f.Offset, f.First, f.Group, f.Records, f.Bytes, f.Durable)
	default:
		l.print(object, "  frame at %d: a part of epoch %d, %d records, %d bytes, durable up to %d", f.Offset, f.Group, f.Records, f.Bytes, f.Durable)
	}
	for _, p := range f.Parts {
		l.part(f.File, &p)
	}
}

// countParts counts a frame's records by kind.
func (l *logLister) countParts(f *effectlog.Frame) {
	if l.summary.Kinds == nil {
		l.summary.Kinds = map[string]int{}
	}
	for _, p := range f.Parts {
		for rest := p.Records; len(rest) > 0; {
			r, n := record.ParseChecked(rest)
			l.summary.Kinds[logKinds[r.Kind]]++
			l.summary.Records++
			rest = rest[n:]
		}
	}
}

// part prints records.
func (l *logLister) part(file string, p *effectlog.Part) {
	offset, number := p.Offset, p.Number
	for rest := p.Records; len(rest) > 0; {
		r, n := record.ParseChecked(rest)
		l.record(file, offset, number, &r)
		rest, offset, number = rest[n:], offset+int64(n), number+1
	}
}

// A logRecord is the printed form of a record.
type logRecord struct {
	Type     string    `json:"type"`
	File     string    `json:"file"`
	Offset   int64     `json:"offset"`
	Number   int       `json:"number"`
	Kind     string    `json:"kind"`
	Slot     uint64    `json:"slot"`
	Sequence uint64    `json:"sequence"`
	Key      string    `json:"key,omitempty"`
	Bytes    int       `json:"bytes,omitempty"` // of the value
	Value    *string   `json:"value,omitempty"`
	Escaped  bool      `json:"escaped,omitempty"`
	ExpiryMS int64     `json:"expiry_ms,omitempty"`
	CAS      uint64    `json:"cas,omitempty,string"` // too large for JSON's numbers
	Flags    uint32    `json:"flags,omitempty"`
	Bits     uint32    `json:"bits,omitempty"`
	DB       uint32    `json:"db,omitempty"`
	Marks    []logMark `json:"marks,omitempty"` // of a flush all or a discard
}

type logMark struct {
	Slot     uint64 `json:"slot"`
	Sequence uint64 `json:"sequence"`
}

var logKinds = map[record.Kind]string{
	record.KindSet: "set", record.KindTouch: "touch", record.KindDelete: "delete", record.KindExpire: "expire",
	record.KindEvict: "evict", record.KindFlush: "flush", record.KindFlushAll: "flush all", record.KindState: "state", record.KindMark: "mark",
	record.KindChange: "change", record.KindPart: "part", record.KindDiscard: "discard",
}

// The layout of a stamp: the slot is in the low bits, and the sequence is above it.
const (
	slotBits = 14
	slotMask = 1<<slotBits - 1
)

func (l *logLister) record(file string, offset int64, number int, r *record.Record) {
	l.summary.Records++
	key, value := quoted(r.Key), quoted(r.Value)
	o := &logRecord{
		Type: "record", File: file, Offset: offset, Number: number, Kind: logKinds[r.Kind],
		Slot: r.Stamp & slotMask, Sequence: r.Stamp >> slotBits, Key: key, Bytes: len(r.Value),
		ExpiryMS: r.ExpiryMS, CAS: r.CAS, Flags: r.Flags, Bits: r.Bits, DB: r.DB,
	}
	if r.Kind.HasMarks() {
		o.Bytes = 0
		for mark := range record.Marks(r.Value) {
			o.Marks = append(o.Marks, logMark{mark & slotMask, mark >> slotBits})
		}
	} else if l.values && (r.Kind == record.KindSet || r.Kind == record.KindState) {
		o.Value = &value
	}
	if l.lines != nil {
		o.Escaped = key != string(r.Key) || o.Value != nil && value != string(r.Value)
		l.print(o, "")
		return
	}
	l.print(nil, "    %d #%d %s", offset, number, o.text(r))
}

// text formats the record as one line.
func (o *logRecord) text(r *record.Record) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s slot %d sequence %d", o.Kind, o.Slot, o.Sequence)
	if len(r.Key) > 0 {
		fmt.Fprintf(&b, " %q", r.Key)
	}
	switch r.Kind {
	case record.KindSet, record.KindState:
		fmt.Fprintf(&b, ", %d bytes", len(r.Value))
	case record.KindFlushAll, record.KindDiscard:
		fmt.Fprintf(&b, ", %d slots", len(o.Marks))
	}
	if r.ExpiryMS != 0 {
		fmt.Fprintf(&b, ", expires %s", time.UnixMilli(r.ExpiryMS).UTC().Format("2006-01-02T15:04:05.000Z"))
	}
	for _, field := range []struct {
		name  string
		value uint64
	}{{"cas", r.CAS}, {"flags", uint64(r.Flags)}, {"bits", uint64(r.Bits)}, {"db", uint64(r.DB)}} {
		if field.value != 0 {
			fmt.Fprintf(&b, ", %s %d", field.name, field.value)
		}
	}
	if o.Value != nil {
		fmt.Fprintf(&b, ": %q", r.Value)
	}
	return b.String()
}

func (l *logLister) damage(d *effectlog.DamageError) {
	l.summary.Damaged++
	l.place("damage", d)
}

// place prints a position at which the log is damaged or torn.
func (l *logLister) place(kind string, d *effectlog.DamageError) {
	object := struct {
		Type   string `json:"type"`
		File   string `json:"file"`
		Offset int64  `json:"offset"`
		Record int    `json:"record"` // -1: a header
		Error  string `json:"error"`
	}{kind, d.File, d.Offset, d.Record, d.Err.Error()}
	l.print(object, "%s: %v", kind, d)
}
