package myisam

import (
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/disk"
)

// Mismatch reads a table, which may be open, and returns the first place in each file that does not match its checksum.
// Other faults are not reported.
func (e *Engine) Mismatch(t *disk.Table) error {
	if err := e.readAll(t); errors.Is(err, ErrMismatch) {
		return err
	}
	return nil
}

func (e *Engine) readAll(t *disk.Table) error {
	if s := e.opened(t.Path); s != nil {
		defer s.release()
		if s.guard == nil {
			return nil
		}
		return s.guard.readAll()
	}
	h, err := ReadHeader(e.disk, t.Path+".MYI")
	if err == nil {
		_, err = e.checkHeader(t, h)
	}
	if err != nil {
		return err
	}
	r := &rows{engine: &Engine{disk: e.disk}, table: t, header: h, name: t.Path + ".MYD"}
	if err = r.openFiles(false); err != nil {
		return err
	}
	defer r.Close()
	if r.guard == nil {
		return nil
	}
	return r.guard.readAll()
}

// Mend rebuilds a closed table from its readable rows if it has a Mismatch, and returns warnings for the user.
func (e *Engine) Mend(t *disk.Table) (warnings []string, err error) {
	if err := e.idle(t); err != nil {
		return nil, err
	}
	found := e.Mismatch(t)
	if found == nil {
		return nil, nil
	}
	before, err := ReadHeader(e.disk, t.Path+".MYI")
	switch {
	case err != nil:
	case before.Options&optionCompress != 0:
		err = fmt.Errorf("%w; restore it, or remove %s%s to read it as it is", ErrPacked, t.Path, SumsSuffix)
	case errors.Is(found, errHeader):
		_, err = e.Rebuild(t)
	default:
		err = e.repair(t, &State{})
	}
	if err != nil {
		return nil, err
	}
	after, err := ReadHeader(e.disk, t.Path+".MYI")
	if err != nil {
		return nil, err
	}
	if isInData(found) {
		warnings = append(warnings, t.Path+".MYD did not match its checksums. Its readable rows were kept, and some may have wrong values")
	} else {
		warnings = append(warnings, t.Path+".MYI did not match its checksums, and was rebuilt from the rows")
	}
	if after.State.Records != before.State.Records {
		warnings = append(warnings, fmt.Sprintf("Number of rows changed from %d to %d", before.State.Records, after.State.Records))
	}
	return warnings, nil
}
