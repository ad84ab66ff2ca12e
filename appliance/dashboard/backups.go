package dashboard

import (
	"errors"
	"fmt"
	"net/http"
)

// An Archive is the node's archive of backups.
type Archive interface {
	List() (*Backups, error)
	// CopyNow starts a full copy ahead of the schedule.
	CopyNow() error
}

// Backups describes an archive.
type Backups struct {
	Folder       string   `json:"folder"`
	EverySeconds float64  `json:"every_seconds"`
	KeepSeconds  float64  `json:"keep_seconds"`
	Copies       []Backup `json:"copies"`
	Periods      []Backup `json:"periods"` // the times that can be restored
	Damage       string   `json:"damage,omitempty"`
}

// A Backup is a period to which the keys or the tables can be restored. Only a full copy has a name and a size.
type Backup struct {
	Part      string `json:"part"`
	FromMS    int64  `json:"from_ms"`
	ThroughMS int64  `json:"through_ms"`
	Name      string `json:"name,omitempty"`
	Bytes     int64  `json:"bytes,omitempty"`
}

type backupsRequest struct {
	Take bool `json:"take"`
}

// backups lists the archive, or starts a full copy. No account of Redis or MySQL covers all data, so the caller's rights on
// the host decide, as for `panda backup`. The request names no path, and the reply has no data.
func (c *Console) backups(w http.ResponseWriter, r *http.Request) {
	var request backupsRequest
	if !readJSON(w, r, &request) {
		return
	}
	var reply any = struct{}{}
	var err error
	switch {
	case c.servers.Archive == nil:
		err = errors.New("the console has no access to an archive: admin.data_pages is off, or this is panda mysqld")
	case request.Take:
		if err = c.gate.Owner(r); err != nil {
			err = fmt.Errorf("unless you give the password in admin.password_file, taking a backup %w", err)
		} else {
			err = c.servers.Archive.CopyNow()
		}
	default:
		if err = c.gate.Operator(r); err == nil {
			reply, err = c.servers.Archive.List()
		}
	}
	if err != nil {
		reply = failure{Error: err.Error()}
	}
	writeJSON(w, reply)
}
