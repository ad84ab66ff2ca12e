package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/internal/durable"
)

// writerName is the file in an archive that identifies the data folder being archived. Copies and restores of that folder
// have the same OwnerFile, and a trial run on one of them must not become the archive's latest state.
const writerName = "WRITER"

// A place identifies a data folder.
type place struct {
	Host     string `json:"host"`
	Machine  string `json:"machine_id"`
	Path     string `json:"path"`
	Identity string `json:"identity"` // dio.Identity
}

func placeOf(dir string) (p place, err error) {
	machine, _ := os.ReadFile("/etc/machine-id") // containers have none
	p.Host, _ = os.Hostname()
	p.Machine, p.Identity = strings.TrimSpace(string(machine)), dio.Identity(dir)
	p.Path, err = filepath.Abs(dir)
	return p, err
}

// continues reports whether p has taken the place of old, as a restore does, or is the same folder. The same folder may
// have a new path. It may also have a new host name or a new machine id, as in a new container. If both the host name
// and the machine id are new, the folder is assumed to be on a cloned disk.
func (p place) continues(old place) bool {
	sameHost, sameMachine := p.Host == old.Host, p.Machine == old.Machine
	isUnidentified := p.Identity == "" && old.Identity == "" // lets a new container with the same volume keep archiving
	return (sameHost || isUnidentified) && sameMachine && p.Path == old.Path || (sameHost || sameMachine) && p.Identity != "" && p.Identity == old.Identity
}

// checkWriter refuses any data folder except the one being archived. If `record` is set, it then stores the folder's
// current location, and the caller must hold the archive's lock.
func (a *Archiver) checkWriter(record bool) error {
	here, err := placeOf(a.DataDir)
	if err != nil {
		return err
	}
	var old place
	name := filepath.Join(a.Dir, writerName)
	switch text, err := os.ReadFile(name); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	case json.Unmarshal(text, &old) != nil:
		return fmt.Errorf("%s is damaged; remove it if the archive belongs to %s", name, here.Path)
	case !here.continues(old):
		return fmt.Errorf("%s is a copy of %s on the host %s, and the archive %s belongs to the original; choose a new archive folder. If the copy replaces the original, "+
			"stop the original and remove %s", here.Path, old.Path, old.Host, a.Dir, name)
	}
	if !record || here == old {
		return nil
	}
	text, _ := json.Marshal(here) // cannot fail: the struct has only strings
	return durable.WriteFile(name, append(text, '\n'), fileMode)
}
