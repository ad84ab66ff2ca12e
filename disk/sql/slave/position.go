package slave

import (
	"cmp"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
)

// Until is the condition of START SLAVE UNTIL. The zero value means no condition.
type Until struct {
	master, relay           disk.LogPosition
	beforeGTIDs, afterGTIDs string
}

// UntilOf returns the condition that the options of START SLAVE give.
func UntilOf(o Settings) Until {
	position := func(log string) (p disk.LogPosition) {
		if p.File = o.text(log + "_log_file"); o.hasAny(log + "_log_pos") {
			p.Offset = max(o.number(log+"_log_pos"), firstOffset)
		}
		return p
	}
	return Until{master: position("master"), relay: position("relay"), beforeGTIDs: o.text("sql_before_gtids"), afterGTIDs: o.text("sql_after_gtids")}
}

const untilFormat = "%q %d %q %d %q %q"

// Encode returns the text for DecodeUntil.
func (u Until) Encode() string {
	return fmt.Sprintf(untilFormat, u.master.File, u.master.Offset, u.relay.File, u.relay.Offset, u.beforeGTIDs, u.afterGTIDs)
}

// DecodeUntil reads the result of Until.Encode.
func DecodeUntil(text string) (u Until, err error) {
	text += ` "" ""` // earlier releases have no GTIDs
	_, err = fmt.Sscanf(text, untilFormat, &u.master.File, &u.master.Offset, &u.relay.File, &u.relay.Offset, &u.beforeGTIDs, &u.afterGTIDs)
	return u, err
}

func (u Until) target() disk.LogPosition { return cmp.Or(u.master, u.relay) }

func (u Until) gtids() string { return cmp.Or(u.beforeGTIDs, u.afterGTIDs) }

// valid reports whether the condition is absent, or is one complete position or one set of GTIDs.
func (u Until) valid() bool {
	if set := u.gtids(); set != "" {
		_, err := gtid.Parse(set)
		return err == nil && (u == Until{beforeGTIDs: set} || u == Until{afterGTIDs: set})
	}
	_, _, numbered := splitLogName(u.target().File)
	return u == Until{} || numbered && u.target().Offset != 0 && (u.master == disk.LogPosition{} || u.relay == disk.LogPosition{})
}

// The method `reached` reports whether the SQL thread has to stop at p. The result `comparable` is false if the
// condition names another log.
func (u Until) reached(p progress) (reached, comparable bool) {
	at := p.relay
	if u.master.File != "" {
		at = p.master.LogPosition
	}
	if u.target().File == "" || at.File == "" {
		return false, true
	}
	order, comparable := comparePositions(at, u.target())
	return order >= 0, comparable
}

func splitLogName(file string) (base string, number uint64, ok bool) {
	file = path.Base(file)
	extension := path.Ext(file)
	number, err := strconv.ParseUint(strings.TrimPrefix(extension, "."), 10, 64)
	return strings.TrimSuffix(file, extension), number, err == nil
}

// comparePositions orders positions by file number and offset. ok is false if they are not of the same log.
func comparePositions(a, b disk.LogPosition) (order int, ok bool) {
	baseA, numberA, okA := splitLogName(a.File)
	baseB, numberB, okB := splitLogName(b.File)
	return cmp.Or(cmp.Compare(numberA, numberB), cmp.Compare(a.Offset, b.Offset)), okA && okB && baseA == baseB
}

// WaitFor implements MASTER_POS_WAIT. It returns how many times the position advanced during the wait, or -1 on
// timeout. A timeout of 0 or less means no limit. ok is false if the SQL thread is not running, if the file is not part
// of the master's log, or if the wait was killed.
func (s *Slave) WaitFor(target disk.LogPosition, timeout time.Duration, killed <-chan struct{}) (moves int64, ok bool) {
	if _, _, ok := splitLogName(target.File); !ok {
		return 0, false
	}
	var expired <-chan time.Time
	if timeout > 0 {
		expired = time.After(timeout)
	}
	s.mu.Lock()
	run, last := s.sql.done, s.applied.master
	running := s.sql.stop != nil
	s.mu.Unlock()
	for running {
		s.mu.Lock()
		at, changed := s.applied.master, s.nextChange()
		running = s.sql.stop != nil && s.sql.done == run
		s.mu.Unlock()
		if at != last {
			moves, last = moves+1, at
		}
		if order, comparable := comparePositions(at.LogPosition, target); at.File != "" && (order >= 0 || !comparable) {
			return moves, comparable
		}
		if !running {
			break
		}
		select {
		case <-changed:
		case <-expired:
			return -1, true
		case <-killed:
			return 0, false
		}
	}
	return 0, false
}
