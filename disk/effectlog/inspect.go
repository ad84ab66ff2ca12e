package effectlog

import (
	"path"

	"github.com/pandabeardb/panda/disk/dio"
)

// An Inspector receives the segments and frames of a log in file order. The arguments are valid only until the callback
// returns.
type Inspector struct {
	Segment func(*Segment)
	Frame   func(*Frame)
	Damage  func(*DamageError)
}

// A Segment is one file of the log.
type Segment struct {
	File     string
	Serial   uint64
	Identity uint64
	First    Group // lower bound of its groups
	Bytes    int64
	Blank    bool // preallocated, and not yet part of the log
}

// A Frame is a set of records that were written together.
type Frame struct {
	File    string
	Offset  int64 // position in File
	Bytes   int64 // space taken in File
	First   Group // the frame holds the groups from First to Group, or part of one group
	Group   Group
	Durable Group // the last group known to be durable when the frame was written
	Records int   // the count in the header
	Last    bool  // this is the last frame of Group
	End     bool  // the segment ends here
	Note    bool  // the frame only records the durable group
	Parts   []Part
}

// A Part is a run of consecutive valid records in a frame, ready for Peek and record.ParseChecked. Only a damaged frame
// has several parts.
type Part struct {
	Records []byte
	Count   int
	Offset  int64 // in the file
	Number  int   // the record number, within the segment, at which the part starts
}

// Inspect scans the log in a folder, or only the named file, and continues past damage. It changes nothing, and the log
// may be in use. It returns a *DamageError only for damage that it cannot skip.
func Inspect(disk dio.FS, folder, name string, visit *Inspector) (*Tail, error) {
	files, err := segmentFiles(disk, folder)
	if err != nil {
		return nil, err
	}
	if name != "" && parseName(name) == 0 { // a copy under another name
		files = []file{{name: name}}
	}
	r := newReader(disk, folder, files)
	r.inspect, r.salvage, r.only = true, true, name
	err = r.run(func(e *event) error {
		switch {
		case e.damage != nil:
			visit.Damage(e.damage)
		case e.segment != nil:
			visit.Segment(e.segment)
		case e.frame != nil:
			visit.Frame(e.frame)
		}
		return nil
	})
	return r.tail, err
}

func (r *reader) emitSegment(s *segment) error {
	if !r.inspect {
		return nil
	}
	return r.emit(event{segment: &Segment{File: r.name, Serial: s.serial, Identity: s.identity, First: s.first, Bytes: r.size}})
}

// emitBlank reports a segment that was only preallocated.
func (r *reader) emitBlank(f file) error {
	if !r.inspect || r.only != "" && r.only != f.name {
		return nil
	}
	return r.emit(event{segment: &Segment{File: path.Join(r.folder, f.name), Serial: f.serial, Bytes: f.size, Blank: true}})
}

func (r *reader) emitFrame(parts []part, f *frame, offset, next int64) error {
	if !r.inspect {
		return nil
	}
	frame := &Frame{
		File: r.name, Offset: offset, Bytes: next - offset,
		First: f.first, Group: f.group, Durable: f.durable, Records: int(f.records),
		Last: f.flags&frameLast != 0, End: f.flags&frameEnd != 0, Note: f.flags&frameNote != 0,
	}
	for _, p := range parts {
		if p.count > 0 {
			frame.Parts = append(frame.Parts, Part{p.records, p.count, p.offset, p.number})
		}
	}
	return r.emit(event{frame: frame})
}
