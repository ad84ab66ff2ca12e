package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/pandabeardb/panda/disk/dio"
)

// A Copy is a full copy in an archive, with the period that its log covers.
type Copy struct {
	Period
	Name  string // of its directory
	Bytes int64  // with the log
}

// List returns the archive's full copies and the periods that can be restored, oldest first. Unlike Archive.Verify it
// checks only the journals; `damage` describes those that cannot be read.
func (a *Archiver) List() (copies []Copy, periods []Period, damage error) {
	a.listing.Lock()
	defer a.listing.Unlock()
	for _, p := range a.parts {
		l, err := listSeries(a.Dir, p.Part)
		damage = errors.Join(damage, err, l.damage)
		for _, s := range l.all {
			copies = append(copies, Copy{Period{p.Part, s.From, later(s.From, s.through)}, filepath.Base(s.dir), s.size()})
		}
		for _, era := range l.eras() {
			periods = append(periods, era.periods(p.Part)...)
		}
	}
	return copies, periods, damage
}

// size adds up the sizes of the series' files. It skips those that retention removes meanwhile.
func (s *series) size() (bytes int64) {
	filepath.WalkDir(s.dir, func(_ string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			if info, err := e.Info(); err == nil {
				bytes += info.Size()
			}
		}
		return nil
	})
	return bytes
}

// CopyNow makes a full copy of every part due. Status shows its progress and its failure, as for a scheduled copy.
func (a *Archiver) CopyNow() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, p := range a.parts {
		switch {
		case p.Failure != "":
			return fmt.Errorf("archiving of the %s is failing, and is retried automatically: %s", p.Part, p.Failure)
		case p.Copying || !p.whole:
			return fmt.Errorf("a full copy of the %s is already being taken", p.Part)
		case p.DiskLow:
			return errors.New("the archive's disk is nearly full")
		}
	}
	for _, p := range a.parts {
		p.Copying = true
		for _, j := range p.jobs {
			j.outdated = true
		}
	}
	a.service.Log.Info("[archive] a full copy was requested in the console")
	return nil
}

// noteSpace records the free space of the archive's disk. It is low below both a twentieth and 10 GB, as for the data
// directory. The supervisor measures it, so that a hung disk does not block Status.
func (a *Archiver) noteSpace() {
	free, total, _ := dio.Space(a.Dir) // a missing directory is reported as a failure
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, p := range a.parts {
		p.DiskFree, p.DiskLow = free, free < min(total/20, 10<<30)
	}
}
