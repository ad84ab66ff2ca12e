package migration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// runFile loads a dump file into the target. It checks the whole file first, so that a damaged one changes nothing.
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
	m.watch = watchTarget(m.target)
	p.Total.Store(size)
	p.Syncing.Store(true)
	if err = m.finishTarget(m.load(ctx, whole())); err == nil {
		err = m.watch.finish(p, m.checked)
	}
	if err == nil && m.watch.mayMissEvictions() {
		err = m.countMissing(whole())
	}
	p.Complete.Store(err == nil)
	return err
}

// countMissing looks up each key of a dump on a target that does not report all its evictions.
func (m *migration) countMissing(dump io.Reader) error {
	r, err := rdb.NewReader(dump, func(int64) {})
	if err != nil {
		return err
	}
	if m.target, err = openTarget(&m.config.Target, true); err != nil {
		return err
	}
	m.db = 0
	err = errors.Join(m.askForKeys(r), m.target.finish())
	if n, first, _ := m.target.refusals(); err == nil && n > 0 {
		return fmt.Errorf("%w: its keys cannot be checked: %s", ErrTargetLost, first)
	}
	return err
}

func (m *migration) askForKeys(r *rdb.Reader) (err error) {
	const clockSkew = time.Second
	var payload []byte
	for r.Next() {
		name, expiresAtMS := string(r.Name), r.ExpiresAtMS
		if err := m.choose(int(r.DB)); err != nil {
			return err
		}
		if payload, err = r.AppendDump(payload[:0]); errors.Is(err, rdb.ErrModule) {
			continue
		} else if err != nil {
			return err
		}
		m.request = resp.AppendRequest(m.request[:0], "TYPE", name)
		err = m.target.ask("TYPE", m.request, func(v resp.Value) {
			if string(v.Text) == "none" && (expiresAtMS == 0 || expiresAtMS > time.Now().Add(clockSkew).UnixMilli()) {
				m.progress.Missing.Add(1)
			}
		})
		if err != nil {
			return err
		}
	}
	return r.Err()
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
	if r.Err() != nil || r.Fields["aof-preamble"] != "1" && r.Fields["aof-base"] != "1" {
		return r.Err()
	}
	if n, _ := r.Rest().Read(make([]byte, 1)); n > 0 {
		return ErrAppendOnlyFile
	}
	m.config.Note("this is the base of an append-only file: the writes in the incr files beside it are not imported")
	return nil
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
