package innodb

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// The transaction system page records the highest file format in use, as the format's number plus a constant. MySQL
// refuses to start if it does not support that format.
const (
	formatTagOffset = page.Size - 16
	formatTagBase   = 2745987765<<32 | 3645922177
	ownFormat       = 25 // the highest number that MySQL takes for a format; no release supports it
)

// HasOwnFormat reports whether MarkOwnFormat was ever called.
func (e *Engine) HasOwnFormat() (bool, error) {
	if e.system == nil {
		return false, nil
	}
	p, err := e.system.Get(tablespace.TrxSystemPage)
	if err != nil {
		return false, err
	}
	defer p.Release()
	return binary.BigEndian.Uint64(p.Data[formatTagOffset:]) == formatTagBase+ownFormat, nil
}

// MarkOwnFormat makes MySQL and earlier releases of panda refuse the system tablespace.
func (e *Engine) MarkOwnFormat() error {
	if e.store == nil {
		return nil
	}
	return e.store.runDurably(func(m *mtr) (func(), error) {
		p, err := m.Modify(e.system, tablespace.TrxSystemPage)
		if err == nil {
			binary.BigEndian.PutUint64(p.Data[formatTagOffset:], formatTagBase+ownFormat)
			page.FenceOlderReleases(p.Data)
		}
		return nil, err
	})
}
