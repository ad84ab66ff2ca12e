package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/internal/durable"
)

// An Archive is a directory that an Archiver writes or has written.
type Archive struct {
	Dir  string
	text string // the contents of the file ARCHIVE
	id   string
}

// OpenArchive opens an archive. The error wraps fs.ErrNotExist if the directory is not an archive.
func OpenArchive(dir string) (*Archive, error) {
	name := filepath.Join(dir, archiveName)
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	var id string
	if fmt.Sscanf(string(text), archiveText, &id); string(text) != fmt.Sprintf(archiveText, id) {
		return nil, fmt.Errorf("%s is damaged, or was written by a later version of panda", name)
	}
	return &Archive{dir, string(text), id}, nil
}

// has reports whether a part was ever archived.
func (a *Archive) has(part string) bool { return !exists(filepath.Join(a.Dir, part, offName)) }

// A Period is a span of time, including both ends. A part of an archive can be restored to any time within that span.
type Period struct {
	Part          string
	From, Through time.Time
}

// String formats the period as its first and last whole second.
func (p Period) String() string {
	from := p.From.Add(time.Second - 1).Truncate(time.Second)
	if from.After(p.Through) {
		return "a moment after " + formatTime(p.From)
	}
	return formatTime(from) + " to " + formatTime(p.Through)
}

// choose returns, for each slot, the newest series that covers time t, or nil if some slot has none. If t is a time at
// which the tables were being copied, choose prefers the previous series, because only that series has commit times for
// the period.
func (l *listing) choose(part string, t time.Time) map[*series][]uint16 {
	chosen, taken, left := map[*series][]uint16{}, make([]bool, slotsOf(part)), slotsOf(part)
	for i, s := range slices.Backward(l.all) {
		if !s.covers(t) || part == tablesPart && t.Before(s.sampled) && slices.ContainsFunc(l.all[:i], func(earlier *series) bool { return earlier.covers(t) }) {
			continue
		}
		for slot := range taken {
			if !taken[slot] && s.Slots.has(slot) {
				chosen[s], taken[slot] = append(chosen[s], uint16(slot)), true
				left--
			}
		}
	}
	if left > 0 {
		return nil
	}
	return chosen
}

// periods returns the periods that are covered for every slot, in order.
func (l *listing) periods(part string) (list []Period) {
	var times []time.Time
	for _, s := range l.all {
		times = append(times, s.From, s.through)
	}
	slices.SortFunc(times, time.Time.Compare)
	times = slices.CompactFunc(times, time.Time.Equal)
	for i, t := range times {
		switch {
		case l.choose(part, t) == nil:
		case len(list) > 0 && list[len(list)-1].Through.Equal(times[i-1]) && l.choose(part, times[i-1].Add(t.Sub(times[i-1])/2)) != nil:
			list[len(list)-1].Through = t
		default:
			list = append(list, Period{part, t, t})
		}
	}
	return list
}

// covers reports whether some era has time t for every slot.
func (l *listing) covers(part string, t time.Time) bool {
	for _, e := range l.eras() {
		if e.choose(part, t) != nil {
			return true
		}
	}
	return false
}

// end returns the latest time that the newest era covers, or zero.
func (l *listing) end(part string) time.Time {
	if periods := l.allPeriods(part); len(periods) > 0 {
		return periods[len(periods)-1].Through
	}
	return time.Time{}
}

const unconfirmedKeys = "no majority of the voters confirmed who owned the keys, so the archive may lack another node's writes"

// findUnconfirmed returns the reason why a restore to time t needs unconfirmed entries, or "". A zero t is as in find.
func (l *listing) findUnconfirmed(part string, t time.Time) string {
	wide := l.withUnconfirmed()
	switch end := l.end(part); {
	case !t.IsZero() && !l.covers(part, t) && wide.covers(part, t), t.IsZero() && end.IsZero() && !wide.end(part).IsZero():
		return unconfirmedKeys
	case t.IsZero() && !wide.end(part).Equal(end) && slices.ContainsFunc(l.all, func(s *series) bool { return s.hasUnconfirmedChanges(end) }):
		return fmt.Sprintf("after %s, %s; an --until up to that time avoids this", formatTime(end), unconfirmedKeys)
	}
	return ""
}

// find returns the series of a part that cover time t. A zero t means the latest possible time. find returns no series
// if the archive does not have the part.
func (r *restorer) find(a *Archive, part string, t time.Time) (map[*series][]uint16, time.Time, error) {
	l, err := listWhole(a.Dir, part)
	if err != nil || !a.has(part) {
		return nil, t, err
	}
	if reason := l.findUnconfirmed(part, t); reason != "" {
		if err := r.inexact(reason); err != nil {
			return nil, t, err
		}
		l = *l.withUnconfirmed()
	}
	var periods []Period
	for _, e := range slices.Backward(l.eras()) {
		own := e.periods(part)
		if periods = append(periods, own...); t.IsZero() && len(own) > 0 {
			if t = own[len(own)-1].Through; l.damage != nil {
				err = r.inexact(fmt.Sprintf("%v, so later changes may be missing", l.damage))
			}
			return e.choose(part, t), t, err
		}
		if chosen := e.choose(part, t); chosen != nil {
			if l.occursTwice(t) {
				chosen = l.chooseOccurrence(part, t)
				err = r.inexact(fmt.Sprintf("the clock was set back, so %s has occurred twice; using the last occurrence that the archive has recorded", formatTime(t)))
			}
			return chosen, t, err
		}
	}
	slices.SortFunc(periods, func(a, b Period) int { return a.From.Compare(b.From) })
	if len(periods) == 0 {
		return nil, t, errors.Join(fmt.Errorf("the archive has no complete copy of the %s", part), l.damage)
	}
	after, _ := slices.BinarySearchFunc(periods, t, func(p Period, t time.Time) int { return p.From.Compare(t) })
	var nearest []string
	for _, p := range periods[max(after-1, 0):min(after+1, len(periods))] {
		nearest = append(nearest, p.String())
	}
	return nil, t, errors.Join(fmt.Errorf("the archive does not have the %s as of %s; the nearest times that it has: %s", part, formatTime(t), strings.Join(nearest, ", and ")), l.damage)
}

// Restore writes the data as of to.Replay.Time into a new or empty directory. After an error the directory is as it was
// before. Without a time it restores the latest keys and the latest tables.
func (a *Archive) Restore(ctx context.Context, to Destination, p *Progress) (_ Restored, err error) {
	r := &restorer{ctx: ctx, to: to, progress: p}
	var keys, tables map[*series][]uint16
	if isWithin(to.Dir, a.Dir) {
		return r.Restored, fmt.Errorf("%s is inside the archive", to.Dir)
	}
	if to.Parts.Keys && !to.TablesOnTop {
		keys, r.KeysTime, err = r.find(a, keysPart, to.Replay.Time)
	}
	if to.Parts.Tables && err == nil {
		tables, r.TablesTime, err = r.find(a, tablesPart, to.Replay.Time)
	}
	if err == nil && keys == nil && tables == nil {
		err = errors.New("the archive does not have the requested part")
	}
	if keys == nil {
		r.KeysTime = time.Time{}
	}
	if err != nil {
		return r.Restored, err
	}
	err = r.build(func() (err error) {
		if keys != nil {
			err = r.withKeys(keys, r.staging, r.restoreKeys)
		}
		for s := range tables {
			if err == nil {
				err = r.restoreSeries(s)
			}
		}
		if err != nil {
			return err
		}
		return r.writeOwnerFile(a)
	})
	return r.Restored, err
}

// writeOwnerFile allows a node to continue the archive when it runs on the restored data. It excludes any part that was
// not restored, because that part would be archived as empty, and retention would eventually delete the real data.
func (r *restorer) writeOwnerFile(a *Archive) error {
	if r.Tables {
		if err := durable.WriteFile(filepath.Join(r.staging, tablesDir, OwnerFile), []byte(a.text), fileMode); err != nil || r.to.TablesOnTop {
			return err
		}
	}
	text := a.text
	for part, wanted := range map[string]bool{keysPart: r.to.Parts.Keys, tablesPart: r.to.Parts.Tables} {
		if !wanted && a.has(part) {
			text += lackingLine(part)
			r.warn(fmt.Sprintf("the %s were not restored, so the restored node will not archive them in %s; panda status explains how to continue", part, a.Dir))
		}
	}
	return durable.WriteFile(filepath.Join(r.staging, OwnerFile), []byte(text), fileMode)
}

// RestoreLive is like Backup.RestoreLive, but restores the keys as of time t, or the latest keys if t is zero. It needs
// temporary files.
func (a *Archive) RestoreLive(ctx context.Context, t time.Time, dial Dialer, overwrite, inexact bool, p *Progress) (result Restored, err error) {
	r := &restorer{ctx: ctx, to: Destination{Inexact: inexact}, progress: p}
	keys, t, err := r.find(a, keysPart, t)
	if err != nil || keys == nil {
		return result, cmp.Or(err, errors.New("the archive has no keys; tables are restored into a directory"))
	}
	r.KeysTime = t
	err = r.withKeys(keys, "", func(b *Backup) (err error) {
		result, err = b.RestoreLive(ctx, dial, overwrite, inexact, p)
		return err
	})
	result.KeysTime, result.Warnings = t, append(r.Warnings, result.Warnings...)
	return result, err
}

func (e *entry) addTo(files map[string]extent) {
	for _, f := range e.Files {
		files[f.Name] = f
	}
}

func (s *series) verifyLogs(ctx context.Context, files map[string]extent, p *Progress) (err error) {
	total := int64(0)
	for _, f := range files {
		total += f.Size
	}
	p.begin("verifying the logs", total)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		err = errors.Join(err, s.verify(ctx, files[name], p))
	}
	return cmp.Or(ctx.Err(), err)
}
