package slab

import (
	"errors"
	"io"
	"math"
	"os"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab/pages"
)

// A store in anonymous memory passes to the next process through two memory files. HandOver moves the data into them,
// and New with Config.Handover moves it out again. Each part is released at its source before the next is copied, so
// the two processes together need only a few megabytes more than the store. Both processes keep the arena in their own
// memory, because a memory file has no huge pages.

// Handover is a store in transit from one process to the next. The creator of the files closes them.
type Handover struct {
	Arena    *os.File // the runs in use, each at its offset in the arena
	Metadata *os.File // in the format of restart_metadata.go; empty if there is no store
}

const (
	// handoverStep is how many runs are moved at a time: 4 MB, two huge pages.
	handoverStep = 64

	reasonNotGiven = "nothing was handed over"
)

// HandOver moves the store into the files of a Handover. As with Save, no Handle may be used afterwards, and only Close
// may follow. After an error the data is lost.
func (s *Store) HandOver(to *Handover, nowMS int64, state []Field, progress func(done, of int64)) error {
	if err := checkFields(state); err != nil {
		return err
	}
	m := s.summary(nowMS, state, progress)
	for id := range m.runs {
		if m.runs[id].class == classFree {
			m.runs[id].class = classBare // the run's memory is not transferred
		}
	}
	err := errors.Join(to.Metadata.Truncate(0), to.Arena.Truncate(0), to.Arena.Truncate(int64(len(m.runs))<<runShift))
	if err != nil {
		return err
	}
	err = s.eachMoved(m, func(part []byte, at int64) error {
		_, err := to.Arena.WriteAt(part, at)
		_ = s.system.discard(part)
		return err
	})
	if err != nil {
		return err
	}
	_, err = to.Metadata.WriteAt(m.append(nil), 0)
	return err
}

// openHandover loads the metadata, if it is compatible.
func (s *Store) openHandover(c *Config) error {
	text, err := io.ReadAll(io.NewSectionReader(c.Handover.Metadata, 0, math.MaxInt64))
	switch {
	case err != nil:
		return err
	case len(text) == 0:
		s.restart.Reason = reasonNotGiven
		return nil
	}
	s.handover = c.Handover
	return s.accept(c, text)
}

// takeOver moves the transferred runs into the arena. The arena's lists must already be rebuilt. Afterwards no other
// process can restore the runs.
func (s *Store) takeOver() error {
	from := s.handover
	s.handover = nil
	if err := s.openTaken(); err != nil {
		return err
	}
	if err := from.Metadata.Truncate(0); err != nil {
		return err
	}
	return s.eachMoved(s.saved, func(part []byte, at int64) error {
		_, err := from.Arena.ReadAt(part, at)
		pages.DropRange(from.Arena, at, int64(len(part)))
		return err
	})
}

// openTaken is like openFirst, but for an arena that has runs in use.
func (s *Store) openTaken() error {
	a := &s.arena
	if !s.system.strict && s.system.open(s.memory.Bytes) == nil {
		a.open = len(a.runs)
		return nil
	}
	s.system.strict = true
	if err := s.holdSpare(); err != nil {
		return err
	}
	if err := s.system.open(s.memory.Bytes[:a.open<<runShift]); err != nil {
		return err
	}
	if a.open < len(a.runs) && a.open < a.limit {
		_ = s.opened(s.openFrom(a.open, a.limit)) // on failure, the store is limited to its current memory
	}
	return nil
}

// eachMoved calls the callback `move` with each range of memory in use and its offset, a few megabytes at a time, on
// all cores.
func (s *Store) eachMoved(m *metadata, move func(part []byte, at int64) error) error {
	var next atomic.Int64
	var all sync.WaitGroup
	failures := make([]error, runtime.NumCPU())
	for worker := range failures {
		all.Go(func() {
			for failures[worker] == nil {
				from := int(next.Add(handoverStep) - handoverStep)
				if from >= len(m.runs) {
					return
				}
				failures[worker] = s.movePart(m, from, min(from+handoverStep, len(m.runs)), move)
			}
		})
	}
	all.Wait()
	return errors.Join(failures...)
}

// movePart moves the used runs in the given range, with one call of the callback for each contiguous stretch.
func (s *Store) movePart(m *metadata, from, to int, move func(part []byte, at int64) error) error {
	for from < to {
		end := from
		for end < to && m.runs[end].class != classBare {
			end++
		}
		if end > from {
			if err := move(s.memory.Bytes[from<<runShift:end<<runShift], int64(from)<<runShift); err != nil {
				return err
			}
		}
		from = end + 1
	}
	return nil
}
