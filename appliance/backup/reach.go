package backup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/pandabeardb/panda/internal/durable"
)

// reachName is the file that records the latest time that a part has covered. Without this file, a truncated journal or
// a missing newest series would look like an archive that ends earlier.
const reachName = "REACH"

// reachBytes is the file's fixed size. The file fits in one sector, so overwriting it in place is atomic.
const reachBytes = 128

// A reach is a time that the durable series of a part cover.
type reach struct {
	Era     int       `json:"era"`
	Through time.Time `json:"through"`
}

func (r reach) encode() []byte {
	return append(journalLine(r), make([]byte, reachBytes)...)[:reachBytes]
}

// openReach returns the file's contents. It replaces a missing or damaged file.
func openReach(archive, part string) (reach, error) {
	if r, err := readReach(archive, part); err == nil {
		return r, nil
	}
	return reach{}, durable.WriteFile(filepath.Join(archive, part, reachName), reach{}.encode(), fileMode)
}

// write stores the reach. It does not sync, because an earlier reach is also valid.
func (r reach) write(archive, part string) error {
	file, err := os.OpenFile(filepath.Join(archive, part, reachName), os.O_WRONLY|os.O_CREATE, fileMode)
	if err != nil {
		return err
	}
	_, err = file.Write(r.encode())
	return errors.Join(err, file.Close())
}

func readReach(archive, part string) (r reach, err error) {
	name := filepath.Join(archive, part, reachName)
	for range 3 { // a read may overlap a write
		var text []byte
		if text, err = os.ReadFile(name); err != nil {
			return r, err
		}
		var lines [][]byte
		if lines, _, err = parseJournal(text); err == nil {
			err = json.Unmarshal(lines[0], &r)
		}
		if err == nil && !bytes.Equal(text, r.encode()) {
			err = errors.New("it has a wrong size or padding")
		}
		if err == nil {
			return r, nil
		}
	}
	return r, fmt.Errorf("%s is damaged: %w", name, err)
}

// listWhole is like listSeries, but also reports damage if the newest entries or series are missing.
func listWhole(archive, part string) (listing, error) {
	r, lost := readReach(archive, part) // read this first, since a node may be writing
	l, err := listSeries(archive, part)
	if lost == nil && !r.Through.IsZero() && !l.reaches(part, r) {
		lost = fmt.Errorf("the archive had the %s up to %s, but a %s in %s was cut short, or a directory was removed there",
			part, formatTime(r.Through), journalName, filepath.Join(archive, part))
	}
	if len(l.all) > 0 || !r.Through.IsZero() {
		l.damage = errors.Join(l.damage, lost)
	}
	return l, err
}

func (l *listing) reaches(part string, r reach) bool {
	for _, e := range l.eras() {
		periods, number := e.periods(part), e.all[0].Era.Number
		if len(periods) > 0 && (number > r.Era || number == r.Era && !periods[len(periods)-1].Through.Before(r.Through)) {
			return true
		}
	}
	return false
}

// noteReach stores the progress of the jobs that last covered all slots of a part.
func (a *Archiver) noteReach(p *part) {
	a.mu.Lock()
	var r reach
	for i, j := range p.covering {
		if i == 0 || j.through.Before(r.Through) {
			r = reach{j.era.Number, j.through.Round(0)}
		}
	}
	covered := !slices.ContainsFunc(p.covering, func(j *job) bool { return j.era.Number != r.Era || j.from.After(r.Through) })
	a.mu.Unlock()
	if covered && r != p.noted && !r.Through.IsZero() && r.write(a.Dir, p.Part) == nil { // the jobs report a failing disk
		p.noted = r
	}
}
