package replicated

import (
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
)

// proposeControl proposes and applies the control entry that `build` returns, unless `build` returns nil. The callback
// `then`, which may be nil, runs before the next commit.
func (l *Log) proposeControl(build func() (*control, error), then func()) error {
	return l.options.Commits.Pause(func(store func(disk.LogPosition) error) error {
		if l.failed != nil {
			return l.failed
		}
		c, err := build()
		if c == nil || err != nil {
			return err
		}
		text, err := json.Marshal(c)
		if err != nil {
			return err
		}
		index, err := l.propose(append([]byte{kindControl}, text...))
		if err != nil {
			return err
		}
		if err = l.applyControl(index, c, store); err != nil {
			return errors.Join(disk.ErrCommitUnknown, err)
		}
		if then != nil {
			then()
		}
		l.options.Proposer.Published(index)
		return nil
	})
}

// Control applies a committed entry for which IsControl is true.
func (l *Log) Control(e *Entry) error {
	return l.options.Commits.Pause(func(store func(disk.LogPosition) error) error {
		if l.failed != nil {
			return l.failed
		}
		if l.HasRows(e.Index) { // the index stored in InnoDB must not decrease
			store = func(disk.LogPosition) error { return nil }
		}
		return l.applyControl(e.Index, e.control, store)
	})
}

func (l *Log) applyControl(index uint64, c *control, store func(disk.LogPosition) error) (err error) {
	previous, resets := l.Index(), c.Next != nil && c.Next.Last == nil
	switch {
	case resets:
	case c.Next != nil:
		err = l.rotateFiles(c.Next)
	case c.Purged != nil:
		p := l.binlog.Progress()
		p.Stored = p.Stored.Union(*c.Purged)
		l.binlog.Resume(p)
	case c.PurgeTo != "":
		err = l.purgeFiles(c.PurgeTo)
	case c.File != "" && !l.HasRows(index):
		err = replaceFile(l.options.Folder, sharedPrefix+path.Base(c.File), c.Content)
	}
	end := l.files.End()
	if resets {
		end = disk.LogPosition{File: c.Next.Name, Offset: logfiles.FirstOffset + uint64(len(c.Next.Head))}
	}
	if l.index.Store(index); err == nil {
		err = store(end)
	}
	if err == nil && resets {
		err = l.resetFiles(end, c.Next.Head)
	}
	if err != nil {
		l.index.Store(previous)
		return l.fail(err)
	}
	l.applied.Store(index)
	return nil
}

func (l *Log) rotateFiles(next *nextFile) error {
	previous := l.files.End().File
	err := l.writeEvents(next.Last)
	if err == nil {
		err = l.files.Sync()
	}
	if err == nil {
		err = l.files.CreateNamed(next.Name, next.Head)
	}
	if err != nil {
		return err
	}
	l.binlog.BeginFile(next.Head)
	return l.binlog.MarkClosed(previous)
}

// purgeFiles removes the files before the named one, stopping at any file that a slave is reading. The file that
// contains the checkpoint's position must stay.
func (l *Log) purgeFiles(to string) error {
	if !slices.Contains(l.files.Names(), to) {
		return nil
	}
	if err := l.checkpoint(); err != nil {
		return err
	}
	_, err := l.files.Purge(func(f logfiles.FileInfo) bool { return f.Name == to })
	return err
}

// resetFiles replaces all files with a single new one. It first records that file in the State, so that Open can finish
// the work after a crash.
func (l *Log) resetFiles(end disk.LogPosition, head []byte) error {
	s := l.state
	s.Index, s.End, s.Head, s.Marks = l.Index(), end, head, l.Marks()
	if err := s.Write(l.options.Folder); err != nil {
		return err
	}
	return l.restartFiles(end.File, head)
}

func (l *Log) restartFiles(name string, head []byte) error {
	if err := l.files.Reset(); err != nil {
		return err
	}
	l.binlog.Resume(&binlog.Progress{})
	l.binlog.BeginFile(head)
	if err := l.files.CreateNamed(name, head); err != nil {
		return err
	}
	return l.checkpoint()
}

// Rotate implements binlog.Sequencer.
func (l *Log) Rotate(ifFull bool) error {
	settings := l.options.Settings()
	unneeded := func() bool { return ifFull && (int64(l.files.End().Offset) < settings.FileBytes || l.term.Load() == 0) }
	if unneeded() {
		return nil
	}
	l.syncAhead()
	err := l.proposeControl(func() (*control, error) {
		if unneeded() {
			return nil, nil
		}
		name, err := l.files.NextName()
		if err != nil {
			return nil, err
		}
		last := binlog.AppendRotate(nil, l.binlog.Header(), name, logfiles.FirstOffset)
		return &control{Next: &nextFile{Last: last, Name: name, Head: l.binlog.FileHead(false, l.binlog.LoggedGTIDs())}}, binlog.PlaceEvents(last, uint64(l.files.Written()))
	}, nil)
	if err == nil && settings.Retention > 0 {
		if _, failed := l.binlog.PurgeBefore(time.Now().Add(-settings.Retention)); failed != nil {
			l.options.Warn(fmt.Sprintf("expired binary logs could not be removed: %v", failed))
		}
	}
	return err
}

// Reset implements binlog.Sequencer.
func (l *Log) Reset() error {
	return l.proposeControl(func() (*control, error) {
		return &control{Next: &nextFile{Name: l.state.Base + ".000001", Head: l.binlog.FileHead(true, gtid.Set{})}}, nil
	}, nil)
}

// Purge implements binlog.Sequencer. The leader's files decide what all replicas remove.
func (l *Log) Purge(keep func(logfiles.FileInfo) bool) (purged []logfiles.FileInfo, err error) {
	err = l.proposeControl(func() (*control, error) {
		files, err := l.files.List()
		if err != nil {
			return nil, err
		}
		n := 0
		for n < len(files)-1 && !keep(files[n]) && !l.files.IsRead(files[n].Name) {
			n++
		}
		if purged = files[:n]; n == 0 {
			return nil, nil
		}
		return &control{PurgeTo: files[n].Name}, nil
	}, nil)
	return purged, err
}

// AddPurged implements binlog.Sequencer.
func (l *Log) AddPurged(choose func() (gtid.Set, error)) error {
	return l.proposeControl(func() (*control, error) {
		more, err := choose()
		return &control{Purged: &more}, err
	}, nil)
}

// WriteShared replaces a shared file on all replicas. `term` is the term in which the caller made the decision.
func (l *Log) WriteShared(term uint64, name string, content []byte) error {
	return l.proposeControl(func() (*control, error) {
		if l.term.Load() != term {
			return nil, ErrNotLeader
		}
		return &control{File: name, Content: content}, nil
	}, nil)
}

// Announce proposes a note, and runs the callback `then` while the tables reflect the log exactly up to the note's
// entry.
func (l *Log) Announce(note []byte, then func()) error {
	return l.proposeControl(func() (*control, error) { return &control{Note: note}, nil }, then)
}
