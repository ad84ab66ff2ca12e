package binlog

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/dio"
)

// An Intent announces a DDL statement before the statement changes anything. DDL is logged after it has run, so a crash
// in between would keep the statement from reaching the slaves. The intent lets the next start find out what happened,
// and log the statement then. Each intent is a file beside the index.
type Intent struct {
	Connection uint64           // connection ID, used in the name of the intent's file
	Start      disk.LogPosition // the end of the log before the statement
	Thread     uint32           // thread ID in the statement's event
	Text       []byte           // statement text in that event; nil if not yet known
	Events     []byte           // the group to log if the statement took effect
	Remedy     string           // what to do if the statement took effect; the caller defines the values
	Objects    []ObjectState
	GTID       gtid.ID `json:",omitzero"`  // as in Group
	Journal    string  `json:",omitempty"` // the name of the journal of a statement that renames several tables
	Witness    string  `json:",omitempty"` // lets the caller find out whether another server has used the directory since

	saved  bool
	isKept bool // it is in the file of keptIntent
}

// An ObjectState is a digest of a table, a database or a catalog, taken while the statement had it locked.
type ObjectState struct {
	Kind, Schema, Name string
	Digest             string // empty if the object does not exist
	TableID            uint64 `json:",omitempty"` // InnoDB's table ID; recorded by replicas
}

const intentInfix = ".ddl"

// keptIntent takes the place of the connection ID for one statement at a time. Between statements its file is filled with
// zeros, because overwriting a file costs much less than creating and removing one.
const keptIntent, intentBlockBytes = 0, 4096

// intentFolder returns the directory of the intents and the prefix of their file names.
func (l *Log) intentFolder() (dio.FS, string, error) {
	folder, index, err := l.files.Locate(l.options.Files.Index)
	return folder, index + intentInfix, err
}

// SaveIntent sets an intent's Start, and stores the intent durably. It may be called again with more objects, as long as
// the statement has not changed any of them.
func (l *Log) SaveIntent(in *Intent) error {
	l.intentsMu.Lock() // a purge either sees the entry, or still counts the file as active
	in.Start = l.files.End()
	l.intentFiles[in] = append(l.intentFiles[in], path.Base(in.Start.File))
	l.intentsMu.Unlock()
	text, err := json.Marshal(in)
	if err != nil {
		return err
	}
	if !in.saved {
		in.saved, in.isKept = true, !l.usesKept.Swap(true)
	}
	if in.isKept {
		return l.writeIntentFile(keptIntent, text, ' ')
	}
	return l.writeIntentFile(in.Connection, text, ' ')
}

// hasIntentIn reports whether a running statement has started in a file. Without that file, recovery could not tell
// whether the statement was logged.
func (l *Log) hasIntentIn(name string) bool {
	l.intentsMu.Lock()
	defer l.intentsMu.Unlock()
	for _, files := range l.intentFiles {
		if slices.Contains(files, name) {
			return true
		}
	}
	return false
}

// writeIntentFile durably fills a file with a text and padding. A text that a crash has mixed with zeros is not valid JSON.
func (l *Log) writeIntentFile(number uint64, text []byte, padding byte) error {
	folder, prefix, err := l.intentFolder()
	if err != nil {
		return err
	}
	name := prefix + strconv.FormatUint(number, 10)
	f, err := folder.Open(name, dio.Create)
	if err != nil {
		return &WriteError{name, err}
	}
	size, err := f.Size()
	if err == nil && size == 0 {
		err = folder.SyncFolder(".")
	}
	if err == nil {
		_, err = f.WriteAt(append(text, bytes.Repeat([]byte{padding}, max(int(size), intentBlockBytes, len(text))-len(text))...), 0)
	}
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return &WriteError{name, err}
	}
	return nil
}

// RemoveIntent removes an intent durably, if it was saved.
func (l *Log) RemoveIntent(in *Intent) error {
	l.intentsMu.Lock()
	delete(l.intentFiles, in)
	l.intentsMu.Unlock()
	switch {
	case !in.saved:
		return nil
	case !in.isKept:
		return l.removeIntentFile(in.Connection)
	}
	defer l.usesKept.Store(false)
	if len(in.Events) < intentBlockBytes && l.writeIntentFile(keptIntent, nil, 0) == nil { // a large file would slow down later statements
		return nil
	}
	return l.removeIntentFile(keptIntent)
}

func (l *Log) removeIntentFile(number uint64) error {
	folder, prefix, err := l.intentFolder()
	if err == nil {
		err = folder.Remove(prefix + strconv.FormatUint(number, 10))
	}
	if err == nil {
		err = folder.SyncFolder(".")
	}
	return err
}

// readIntents returns all stored intents. An intent that was only partly written before a crash has no objects.
func (l *Log) readIntents() (all []*Intent, err error) {
	folder, prefix, err := l.intentFolder()
	if err != nil {
		return nil, err
	}
	files, err := folder.List(".")
	if err != nil {
		return nil, err
	}
	for _, info := range files {
		digits, ok := strings.CutPrefix(info.Name(), prefix)
		connection, err := strconv.ParseUint(digits, 10, 64)
		if !ok || err != nil {
			continue
		}
		f, err := folder.Open(info.Name(), dio.ReadOnly)
		if err != nil {
			return nil, err
		}
		text, err := io.ReadAll(io.NewSectionReader(f, 0, info.Size()))
		if err = errors.Join(err, f.Close()); err != nil {
			return nil, err
		}
		in := &Intent{}
		if json.Unmarshal(text, in) != nil {
			in = &Intent{}
		}
		in.Connection, in.saved = connection, true
		all = append(all, in)
	}
	return all, nil
}

// ResolveIntents calls `resolve` for each statement that a crash interrupted before it was logged, and removes all
// intents. It must be called before sessions write to the log.
func (l *Log) ResolveIntents(resolve func(*Intent) error) error {
	all, err := l.readIntents()
	for _, in := range all {
		settled := len(in.Objects) == 0
		if !settled {
			settled, err = l.isSettled(in)
		}
		if err == nil && !settled {
			err = resolve(in)
		}
		if err == nil {
			err = l.RemoveIntent(in)
		}
		if err != nil {
			break
		}
	}
	return err
}

// isSettled reports whether an intent needs no recovery. That is the case if its statement is in the log, if that part
// of the log was purged, or if another server has used the directory since.
func (l *Log) isSettled(in *Intent) (bool, error) {
	r, err := NewReader(l.files, path.Base(in.Start.File))
	if errors.Is(err, logfiles.ErrNotInIndex) || errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	defer r.Close()
	if err = r.MoveTo(in.Start.Offset); errors.Is(err, logfiles.ErrBadOffset) { // recovery truncated the file before this offset
		err = r.NextFile()
	}
	var q Query
	for err == nil {
		var event []byte
		switch event, err = r.Next(); {
		case errors.Is(err, logfiles.ErrCaughtUp):
			return false, nil
		case isDamage(err):
			err = r.NextFile()
		case err != nil:
		case EventType(event[typeOffset]) == StopEvent:
			return true, nil
		case EventType(event[typeOffset]) == QueryEvent && q.Parse(event) == nil && q.ThreadID == in.Thread && (in.Text == nil || string(q.Text) == string(in.Text)):
			return true, nil
		}
	}
	return false, err
}
