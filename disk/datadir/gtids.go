package datadir

import (
	"errors"
	"io/fs"
)

// GTIDFile holds executed GTIDs in the format of binlog.EncodeGTIDs.
const GTIDFile = "panda-gtids"

// ReadGTIDs returns the content of GTIDFile, which may be missing.
func (d *Dir) ReadGTIDs() ([]byte, error) {
	text, err := d.readFile(GTIDFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// WriteGTIDs replaces GTIDFile durably.
func (d *Dir) WriteGTIDs(text []byte) error { return d.writeAtomically(GTIDFile, text) }
