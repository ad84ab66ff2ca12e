package migration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/pandabeardb/panda/disk/rdb"
)

// runFile loads a dump file into the target. It reads the file twice, so that a damaged one changes nothing.
func runFile(ctx context.Context, c Config, p *Progress) error {
	f, err := os.Open(c.File)
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	whole := func() io.Reader { return interruptible{ctx, io.NewSectionReader(f, 0, size)} }
	m := newMigration(&c, p)
	if err := m.checkFile(whole()); err != nil {
		return fmt.Errorf("%s: %w", c.File, err)
	}
	if m.target, err = openTarget(&c.Target, c.Overwrite); err != nil {
		return err
	}
	defer watchEvictions(m.target, p)()
	p.Total.Store(size)
	p.Syncing.Store(true)
	err = errors.Join(m.load(ctx, whole(), p.Bytes.Store), m.target.finish())
	return errors.Join(err, m.showRefusals())
}

// checkFile verifies a dump's structure and checksum, and that the target has its databases.
func (m *migration) checkFile(dump io.Reader) error {
	r, err := rdb.NewReader(dump, func(int64) {})
	if err != nil {
		return err
	}
	var payload []byte
	for r.Next() {
		if err := m.checkDatabase(int(r.DB)); err != nil {
			return err
		}
		if payload, err = r.AppendDump(payload[:0]); err != nil && !errors.Is(err, rdb.ErrModule) {
			return err
		}
	}
	return r.Err()
}

type interruptible struct {
	ctx context.Context
	io.Reader
}

func (r interruptible) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}
