package sql

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// openGTIDs loads the executed GTIDs that the directory has stored, and connects them to their variables.
func (s *Server) openGTIDs() error {
	h := &s.master.history
	for name, set := range map[string]func() gtid.Set{"gtid_executed": h.Executed, "gtid_purged": s.purgedGTIDs, "gtid_owned": h.Owned} {
		s.variables.Compute(name, func() string { return set().String() })
	}
	if store, ok := s.tables.Dir.(binlog.GTIDStore); ok && s.Personality().WritesNewerLog() {
		if err := h.Load(store); err != nil {
			return fmt.Errorf("%s cannot be read: %w", datadir.GTIDFile, err)
		}
	}
	return nil
}

// ExecutedGTIDs returns gtid_executed.
func (s *Server) ExecutedGTIDs() gtid.Set { return s.master.history.Executed() }

func (s *Server) purgedGTIDs() gtid.Set {
	if log := s.BinaryLog(); log != nil {
		return log.PurgedGTIDs()
	}
	return s.ExecutedGTIDs()
}

func (s *Server) gtidMode() gtid.Mode { return gtid.Mode(s.variables.Number("gtid_mode")) }

// checkGTIDOptions is called before the log is opened or omitted.
func (s *Server) checkGTIDOptions(logged bool) error {
	switch mode := s.gtidMode(); {
	case mode != gtid.Off && !logged:
		return errors.New("gtid-mode needs the binary log, which records the executed GTIDs; add log-bin")
	case mode == gtid.On && s.variables.Number("enforce_gtid_consistency") != variables.EnforceGTIDs:
		return errors.New("gtid-mode=ON needs enforce-gtid-consistency=ON")
	}
	return nil
}

// checkGTIDVariable checks an assignment against the server's and the session's GTIDs.
func (s setStatement) checkGTIDVariable(c *variables.Change, p ast.Persistence) (err error) {
	switch name := c.Name(); {
	case p == ast.PersistOnly: // the next start checks the combination
	case name != "gtid_next" && name != "gtid_mode" && name != "gtid_purged" && name != "enforce_gtid_consistency":
	case s.calls.inSubStatement():
		return errno.New(errno.VariableNotSettableInSfOrTrigger, name)
	case s.txn.InProgress():
		return errno.New(errno.VariableNotSettableInTransaction, name)
	case name == "gtid_next":
		_, err = s.parseNextGTID(c.Text())
	case name == "gtid_mode":
		return s.server.checkGTIDMode(gtid.Mode(c.Number()))
	case name == "gtid_purged":
		_, err = s.server.newlyPurged(c.Text())
	case s.server.gtidMode() == gtid.On && c.Number() != variables.EnforceGTIDs:
		return errno.New(errno.GtidModeNeedsConsistency)
	}
	return err
}

func (s *Server) checkGTIDMode(to gtid.Mode) error {
	switch from := s.gtidMode(); {
	case max(from, to)-min(from, to) > 1:
		return errno.New(errno.GtidModeOneStep)
	case to != gtid.Off && s.BinaryLog() == nil:
		return errno.New(errno.CantSetGtidMode, to.String(), "the server has no binary log")
	case to == gtid.On && s.variables.Number("enforce_gtid_consistency") != variables.EnforceGTIDs:
		return errno.New(errno.CantSetGtidMode, to.String(), "ENFORCE_GTID_CONSISTENCY is not ON")
	case to == gtid.Off && s.slave != nil && s.slave.UsesAutoPosition(): // its relay log may have a transaction twice
		return errno.New(errno.CantSetGtidMode, to.String(), "the replica has SOURCE_AUTO_POSITION=1")
	case to == gtid.Off && !s.master.history.Owned().IsEmpty():
		return errno.New(errno.CantSetGtidMode, to.String(), "there are ongoing transactions that have a GTID")
	}
	return nil
}

// newlyPurged returns the GTIDs that a value of gtid_purged adds. Without a leading plus, the value replaces the old one.
func (s *Server) newlyPurged(value string) (gtid.Set, error) {
	text, adds := strings.CutPrefix(strings.TrimSpace(value), "+")
	more, err := gtid.Parse(text)
	if errors.Is(err, gtid.ErrMalformed) {
		return more, errno.New(errno.WrongValueForVar, "gtid_purged", value)
	} else if err != nil {
		return more, functions.GTIDError(err, errno.MalformedGtidSet, value)
	}
	if !adds {
		old := s.purgedGTIDs()
		if !more.Contains(old) {
			return more, errno.New(errno.CantSetGtidPurged, "the new value must be a superset of the old value")
		}
		more = more.Subtract(old)
	}
	switch {
	case more.Overlaps(s.ExecutedGTIDs()):
		err = errno.New(errno.CantSetGtidPurged, "the added gtid set must not overlap with @@GLOBAL.GTID_EXECUTED")
	case more.Overlaps(s.master.history.Owned()):
		err = errno.New(errno.CantSetGtidPurged, "the added gtid set must not overlap with @@GLOBAL.GTID_OWNED")
	case more.Union(s.ExecutedGTIDs()).Ranges() > gtid.ExecutedRangesMax:
		err = errno.New(errno.CantSetGtidPurged, binlog.ErrTooManyRanges.Error())
	}
	return more, err
}

// setPurgedGTIDs executes SET GLOBAL gtid_purged.
func (s *Server) setPurgedGTIDs(value string) error {
	if err := s.syncTables(); err != nil {
		return err
	}
	if log := s.BinaryLog(); log != nil {
		return log.AddPurged(func() (gtid.Set, error) { return s.newlyPurged(value) })
	}
	more, err := s.newlyPurged(value)
	if err != nil {
		return err
	}
	return s.master.history.Add(more)
}

// waitForGTIDs implements WAIT_FOR_EXECUTED_GTID_SET. A timeout of 0 means none.
func (s masterCommands) waitForGTIDs(text string, timeout time.Duration) (timedOut bool, err error) {
	wanted, err := gtid.Parse(text)
	switch {
	case s.session.server.gtidMode() == gtid.Off:
		return false, errno.New(errno.GtidModeOff, "use WAIT_FOR_EXECUTED_GTID_SET")
	case err != nil:
		return false, functions.GTIDError(err, errno.MalformedGtidSet, text)
	case s.session.binlog.ownsGTID() && wanted.Has(s.session.binlog.owned):
		return false, errno.New(errno.CantWaitForOwnedGtid, s.session.binlog.owned.String())
	}
	var expired <-chan time.Time
	if timeout > 0 {
		expired = time.After(timeout)
	}
	for h := &s.session.server.master.history; ; {
		changed := h.Changed()
		if h.Executed().Contains(wanted) {
			return false, nil
		}
		select {
		case <-changed:
		case <-expired:
			return true, nil
		case <-s.session.evalSession.Killed:
			return false, disk.ErrKilled
		}
	}
}
