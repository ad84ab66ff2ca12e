package sql

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/internal/varbin"
)

// InnoDB stores a prepared branch with a note, from which a restart rebuilds a detached session:
//
//	4 bytes   the length of the header
//	header    noteVersion, the XID, the metadata locks, and the description of the binary log's cache
//	the rest  the events for the binary log

const (
	noteVersion     = 1
	noteLengthBytes = 4
)

var errBranchNote = errors.New("its description is damaged, or is from a later release")

// StorePrepared makes a branch durable, except in a cluster. The client gets the cause of a failure as a warning.
func (s txnHost) StorePrepared(t disk.Preparer, id disk.XID) (stored bool, err error) {
	if s.session.replica != nil {
		return false, nil
	}
	if stored, err = t.Prepare(id, func(w io.Writer) error { return s.session.xaStatement().writeNote(w, id) }); err != nil {
		s.Warn(toMySQLError(err))
	}
	return stored, err
}

func (x xaStatement) writeNote(w io.Writer, id disk.XID) error {
	s := x.session
	locks := slices.DeleteFunc(s.server.locks.LocksOf(&s.locks.owner), func(l mdl.Lock) bool { return !slices.Contains(s.locks.owner.TransactionLocks, l.Key) })
	header := varbin.AppendUints(make([]byte, noteLengthBytes), noteVersion, id.FormatID)
	header = varbin.AppendUints(varbin.AppendBytes(varbin.AppendBytes(header, id.GTRID), id.BQual), uint64(len(locks)))
	for _, l := range locks {
		header = varbin.AppendFlags(varbin.AppendBytes(header, l.Key), l.Mode.Writes())
	}
	var pending []byte
	if s.binlog != nil {
		pending = s.binlog.AppendPending(nil)
	}
	header = varbin.AppendBytes(header, pending)
	binary.BigEndian.PutUint32(header, uint32(len(header)-noteLengthBytes))
	if _, err := w.Write(header); err != nil || s.binlog == nil {
		return err
	}
	return s.binlog.WriteEvents(w)
}

// RecoverXA gives each branch that was prepared before the start a detached session, and returns their number. It must
// be called after OpenBinaryLog, and before any client connects.
func (s *Server) RecoverXA() (count int, err error) {
	dir, ok := s.tables.Dir.(*datadir.Dir)
	if !ok {
		return 0, nil
	}
	all := dir.TakePrepared()
	for _, t := range all {
		if err := s.recoverBranch(t); err != nil {
			return 0, fmt.Errorf("a prepared XA transaction cannot be recovered: %w; remove the cause, or %s", err, disk.RollBackPreparedAdvice)
		}
	}
	return len(all), nil
}

func (s *Server) recoverBranch(t disk.RecoveredTransaction) error {
	owner, err := s.Connect(&Client{ID: s.NextID(), AllPrivileges: true, recoversXA: true}, nil)
	if err != nil {
		return err
	}
	defer owner.Close()
	note := noteReader{session: owner}
	if err = t.ReadNote(&note); err == nil && note.events == nil {
		err = errBranchNote
	}
	if err == nil {
		err = owner.txn.ResumePrepared(note.id, t)
	}
	if err != nil {
		if owner.binlog != nil {
			owner.binlog.Close() // the branch is not rolled back, so its events must not be logged
		}
		return err
	}
	t.SetClient(owner.client.ID, txnHost{owner})
	owner.publishTransaction(t)
	return nil
}

// A noteReader is the io.Writer that restores a note in a new session.
type noteReader struct {
	session *Session
	header  []byte
	id      disk.XID
	events  io.Writer // nil until the header is complete
}

func (n *noteReader) Write(p []byte) (int, error) {
	if n.events != nil {
		return n.events.Write(p)
	}
	if n.header = append(n.header, p...); len(n.header) < noteLengthBytes {
		return len(p), nil
	}
	rest, length := n.header[noteLengthBytes:], int(binary.BigEndian.Uint32(n.header))
	if len(rest) < length {
		return len(p), nil
	}
	err := n.restore(rest[:length])
	if err == nil {
		_, err = n.events.Write(rest[length:])
	}
	return len(p), err
}

// restore takes the branch's metadata locks again, and prepares for its events.
func (n *noteReader) restore(header []byte) (err error) {
	s, r := n.session, varbin.NewReader(header)
	if r.Uint() != noteVersion {
		return errBranchNote
	}
	n.id.FormatID = r.Uint()
	r.Text(&n.id.GTRID)
	r.Text(&n.id.BQual)
	for range r.Count() {
		key, writes, mode := "", false, mdl.SharedRead
		r.Text(&key)
		if r.Flags(&writes); writes {
			mode = mdl.SharedWrite
		}
		if err := s.locks.acquireUncounted(key, mode); err != nil {
			return err
		}
	}
	pending := r.Bytes()
	if r.Err() != nil {
		return errBranchNote
	}
	if n.events = io.Discard; s.binlog != nil {
		n.events, err = s.binlog.RestorePending(pending)
	}
	return err
}

// InDurableXA implements recorder.Host.
func (l *sessionLog) InDurableXA() bool { return l.session.txn.InXA() && l.session.replica == nil }
