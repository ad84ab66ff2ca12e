package sql

import (
	"maps"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/tablecache"
)

const (
	// damageLogInterval is the shortest time between two reports of a table's damage, since clients may repeat a
	// statement endlessly.
	damageLogInterval = 10 * time.Second
	// damageReportsMax limits the reports in one interval, and so the memory for them.
	damageReportsMax = 1000
)

// damagePlace matches the page numbers and offsets in which the errors of one file differ.
var damagePlace = regexp.MustCompile(` \d+\b`)

// A damageLog reports the statements that fail on a damaged or missing table file.
type damageLog struct {
	mu       sync.Mutex
	log      func(cause string)   // may be nil
	reported map[string]time.Time // by the cause without its damagePlace
}

// LogDamage sets the function that logs a statement's error if a damaged table caused it.
func (s *Server) LogDamage(log func(cause string)) {
	s.damage.mu.Lock()
	defer s.damage.mu.Unlock()
	s.damage.log, s.damage.reported = log, map[string]time.Time{}
}

// note logs a statement's error if it indicates damage. The parameter `sent` is the error that the client receives.
func (d *damageLog) note(err error, sent *errno.Error) {
	if sent.Signalled || !tablecache.IsDamage(err) {
		return
	}
	switch {
	case sent.Code == errno.FileNotFound && strings.Contains(sent.Text, ".frm'"): // the table does not exist
	case sent.Code == errno.GetErrno: // the client's text does not name the file
		d.report(err.Error(), time.Now())
	case sent.Table != "":
		d.report(sent.Table+": "+sent.Text, time.Now())
	default:
		d.report(sent.Text, time.Now())
	}
}

func (d *damageLog) report(cause string, now time.Time) {
	key := damagePlace.ReplaceAllString(cause, "")
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.log == nil || now.Sub(d.reported[key]) < damageLogInterval {
		return
	}
	maps.DeleteFunc(d.reported, func(_ string, at time.Time) bool { return now.Sub(at) >= damageLogInterval })
	if len(d.reported) < damageReportsMax {
		d.reported[key] = now
		d.log(cause)
	}
}
