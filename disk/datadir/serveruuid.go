package datadir

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
)

// uuidFile holds server_uuid, as in MySQL. Snapshots omit it, so that a copy gets its own identity.
const uuidFile = "auto.cnf"

var uuidLine = regexp.MustCompile(`(?m)^server-uuid=([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})\r?$`)

// ServerUUID returns the directory's server_uuid. The first call chooses and stores it.
func (d *Dir) ServerUUID() (string, error) {
	data, err := d.readFile(uuidFile)
	switch found := uuidLine.FindSubmatch(data); {
	case found != nil:
		return string(found[1]), nil
	case err == nil:
		return "", fmt.Errorf("%s has no valid server-uuid; repair the file, or remove it to get a new UUID", uuidFile)
	case !errors.Is(err, fs.ErrNotExist):
		return "", err
	}
	var b [16]byte
	rand.Read(b[:])
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80 // version 4, variant 1
	id := fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
	return id, d.writeAtomically(uuidFile, []byte("[auto]\nserver-uuid="+id+"\n"))
}
