package datadir

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// A server that does not know a recovery file leaves it in place and goes on changing the tables. Recovery must not act on
// such a file, so the file records marks that other servers destroy when they start:
//
//   - The stamp is a random number in unused bytes of both checkpoint blocks of the redo log. MySQL writes a whole block at
//     each start. Panda preserves those bytes, also in its own crash recovery.
//   - witnessFile has a random text. Earlier releases take it for a temporary file, and remove it.
//
// The marks are made when they are first needed.
const (
	witnessFile  = "panda-witness" + tempSuffix
	firstRedoLog = "ib_logfile0"
	stampBytes   = 8
	stampOffset  = page.LogBlock - 2*stampBytes // beyond the checkpoint's fields and checksums
)

// ErrStaleRecovery means that the tables may have changed since a crash, so that its recovery could damage them.
var ErrStaleRecovery = errors.New("an interrupted statement cannot be recovered safely")

const usedSince = "another server has used the directory since"

// readStamp returns the stamp, or "" if there is none.
func (d *Dir) readStamp() (string, error) {
	f, err := d.innodbDisk.Open(firstRedoLog, dio.ReadOnly)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	defer f.Close()
	head := make([]byte, page.LogHead)
	if _, err = f.ReadAt(head, 0); err != nil {
		return "", fmt.Errorf("%s: %w", firstRedoLog, err)
	}
	stamp := head[page.CheckpointOffsets[0]+stampOffset:][:stampBytes]
	if !bytes.HasPrefix(head[page.CheckpointOffsets[1]+stampOffset:], stamp) || bytes.Equal(stamp, make([]byte, stampBytes)) {
		return "", nil
	}
	return hex.EncodeToString(stamp), nil
}

// ensureStamp returns the stamp, and writes one if necessary. It returns "" for a directory that MySQL cannot use.
func (d *Dir) ensureStamp() (string, error) {
	if d.o.scratch || d.o.Replica {
		return "", nil
	}
	if exists, err := d.exists(firstRedoLog); !exists {
		return "", err
	}
	d.stampMu.Lock()
	defer d.stampMu.Unlock()
	if stamp, err := d.readStamp(); err != nil || stamp != "" {
		return stamp, err
	}
	e, err := innodbOf(d)
	if err != nil {
		return "", err
	}
	stamp := make([]byte, stampBytes)
	rand.Read(stamp)
	return hex.EncodeToString(stamp), e.WithoutCheckpoints(func() error { return d.writeStamp(stamp) })
}

func (d *Dir) writeStamp(stamp []byte) error {
	f, err := d.innodbDisk.Open(firstRedoLog, 0)
	if err != nil {
		return err
	}
	for _, block := range page.CheckpointOffsets {
		if err == nil {
			_, err = f.WriteAt(stamp, int64(block+stampOffset))
		}
	}
	return errors.Join(err, f.Sync(), f.Close())
}

// Witness returns a text for a recovery file. IsWitnessIntact accepts it until another server uses the directory.
func (d *Dir) Witness() (string, error) {
	if err := d.checkWritable(); err != nil {
		return "", err
	}
	stamp, err := d.ensureStamp()
	if err != nil {
		return "", err
	}
	d.stampMu.Lock()
	defer d.stampMu.Unlock()
	text, err := d.readFile(witnessFile)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !randomTextPattern.Match(text) { // a crash may have torn it
		text = []byte(rand.Text())
		err = d.writeNamedFile(witnessFile, text)
	}
	if err != nil {
		return "", err
	}
	return stamp + "/" + string(text), nil
}

// IsWitnessIntact reports whether no other server has used the directory since Witness returned a text.
func (d *Dir) IsWitnessIntact(witness string) (bool, error) {
	stamp, want, _ := strings.Cut(witness, "/")
	text, err := d.readFile(witnessFile)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil || string(text) != want {
		return false, err
	}
	return d.isStampIntact(stamp)
}

func (d *Dir) isStampIntact(want string) (bool, error) {
	if want == "" {
		return true, nil
	}
	stamp, err := d.readStamp()
	return stamp == want, err
}

// BreakWitness makes this server count as another one. A server calls it if it leaves recovery files of its caller unresolved.
func (d *Dir) BreakWitness() error {
	if !d.o.Write {
		return nil
	}
	return d.removeIfExists(witnessFile)
}

// prepareRecovery refuses stale recovery files. It leaves the refusal to InnoDB if the redo log was removed after a crash. The
// recovery files are then not stale: they are needed as soon as the log is put back.
func (d *Dir) prepareRecovery() error {
	p := probe{dir: d}
	if !p.has(firstRedoLog) && p.has(innodb.InUseFile) {
		system, err := innodb.SystemFiles(d.disk)
		if p.note(err); len(system) > 0 {
			return p.err
		}
	}
	if p.err != nil {
		return p.err
	}
	if err := errors.Join(d.refuseStaleLogs(), d.refuseMySQLDDLLog()); err != nil {
		return err
	}
	return d.prepareRenameRecovery()
}

// refuseStaleLogs fails if MySQL has used the directory since a crash left ddlLogFile or exchangeLogFile. Earlier releases
// complete these logs themselves, and their own logs have no stamp.
func (d *Dir) refuseStaleLogs() error {
	for _, log := range []struct {
		name      string
		stampLine int
	}{{ddlLogFile, 3}, {exchangeLogFile, 4}} {
		data, err := d.readFile(log.name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		lines := strings.Split(string(data), "\n")
		if len(lines) <= log.stampLine {
			continue
		}
		if isIntact, err := d.isStampIntact(lines[log.stampLine]); err != nil {
			return err
		} else if !isIntact {
			return fmt.Errorf("%w: a crash left the file %s (%s), and %s; check these tables with that server, rename any table #sql-… "+
				"that you want to keep, and then remove the file", ErrStaleRecovery, log.name, strings.Join(lines[:log.stampLine], ", "), usedSince)
		}
	}
	return nil
}
