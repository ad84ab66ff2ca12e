package sql

import (
	"strings"
	"sync"
	"time"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/tablecache"
)

// damageLogInterval is the shortest time between two reports of damage, since clients may repeat a statement endlessly.
const damageLogInterval = 10 * time.Second

// A damageLog reports the statements that fail on a damaged or missing table file.
type damageLog struct {
	mu   sync.Mutex
	log  func(cause string) // may be nil
	last time.Time
}

// LogDamage sets the function that logs a statement's error if a damaged table caused it.
func (s *Server) LogDamage(log func(cause string)) {
	s.damage.mu.Lock()
	defer s.damage.mu.Unlock()
	s.damage.log = log
}

// note logs a statement's error if it indicates damage. The parameter `sent` is the error that the client receives.
func (d *damageLog) note(err error, sent *errno.Error) {
	if !tablecache.IsDamage(err) {
		return
	}
	switch sent.Code {
	case errno.DataFileNotFound, errno.CantStatFile:
		if !strings.Contains(sent.Text, ".MYD'") { // the file may be the input of LOAD DATA
			return
		}
	case errno.FileNotFound:
		if strings.Contains(sent.Text, ".frm'") { // the table does not exist
			return
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.log != nil && time.Since(d.last) >= damageLogInterval {
		d.last = time.Now()
		d.log(sent.Text)
	}
}
