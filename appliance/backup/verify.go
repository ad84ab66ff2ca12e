package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"
)

const needsInexact = "; it needs --allow-inexact"

// Findings lists the periods that an archive covers, and the gaps for which a restore is refused.
type Findings struct {
	Periods []Period
	Gaps    []Gap
}

// A Gap is a range of whole seconds to which a part cannot be restored exactly.
type Gap struct {
	Period
	Reason string
}

// Verify checks all files of an archive, and checks that none is missing. It also finds the times to which a restore
// would be refused.
func (a *Archive) Verify(ctx context.Context, p *Progress) (f Findings, err error) {
	listings, end := map[string]*listing{}, time.Time{}
	parts := slices.DeleteFunc([]string{keysPart, tablesPart}, func(part string) bool { return !a.has(part) })
	for _, part := range parts {
		l, failed := listWhole(a.Dir, part)
		periods := l.withUnconfirmed().allPeriods(part)
		if failed = cmp.Or(failed, l.damage, l.findLoss(part)); failed == nil && len(periods) == 0 {
			failed = fmt.Errorf("the archive has no complete copy of the %s", part)
		} else if failed == nil {
			end = later(end, periods[len(periods)-1].Through)
		}
		listings[part], f.Periods, err = &l, append(f.Periods, periods...), errors.Join(err, failed)
	}
	if len(parts) == 0 {
		err = errors.New("the archive has no complete copy")
	}
	for _, part := range parts {
		doubts := map[*series][]Gap{}
		for _, s := range listings[part].all {
			failed := s.verifyFiles(ctx, part, p)
			if failed == nil && err == nil && part == tablesPart {
				doubts[s], failed = s.findInexact(ctx, p)
			}
			if !isGone(filepath.Join(s.dir, journalName)) { // if the series is gone, retention has just removed it
				err = errors.Join(err, failed)
			}
		}
		if err == nil {
			f.Gaps = append(f.Gaps, listings[part].gaps(part, doubts, end)...)
		}
	}
	return f, cmp.Or(ctx.Err(), errors.Join(err, a.checkID()))
}

// allPeriods returns the periods of each era, oldest era first.
func (l *listing) allPeriods(part string) (list []Period) {
	for _, e := range l.eras() {
		list = append(list, e.periods(part)...)
	}
	return list
}

// findLoss detects lost series. Each series records a time that its predecessors covered. Retention deletes the oldest
// series first, so it is an error if an earlier time is still covered but the recorded time is not.
func (l *listing) findLoss(part string) (err error) {
	var first reach
	for _, e := range l.eras() {
		if periods := e.periods(part); len(periods) > 0 && first.Through.IsZero() {
			first = reach{e.all[0].Era.Number, periods[0].From}
		}
	}
	var last reach
	for _, s := range l.all {
		r := s.Follows
		if r.Through.IsZero() || r.compare(first) < 0 || r.compare(last) == 0 || l.ofEra(r.Era).choose(part, r.Through) != nil {
			continue
		}
		if !slices.ContainsFunc(l.all, func(s *series) bool { return isGone(filepath.Join(s.dir, journalName)) }) { // no series has expired during the check
			last, err = r, errors.Join(err, fmt.Errorf("the archive can no longer restore the %s to the time %s: a directory older than %s was removed, or its %s was cut short",
				part, formatTime(r.Through), s.dir, journalName))
		}
	}
	return err
}

func (r reach) compare(other reach) int {
	return cmp.Or(cmp.Compare(r.Era, other.Era), r.Through.Compare(other.Through))
}

// gaps returns the gaps in a part's span: the times that restorer.find refuses, or to which the chosen series cannot be
// restored exactly. The argument `end` is the end of the whole archive.
func (l *listing) gaps(part string, doubts map[*series][]Gap, end time.Time) []Gap {
	wide := l.withUnconfirmed()
	periods, eras := wide.allPeriods(part), l.eras()
	span := periods[0]
	for _, p := range periods {
		span.From, span.Through = earlier(span.From, p.From), later(span.Through, p.Through)
	}
	if end.Sub(span.Through) > behindMax {
		span.Through = end
	}
	times := []time.Time{span.Through}
	for _, s := range l.all {
		times = append(times, s.From, s.through, s.unconfirmed, s.sampled, s.Era.Began)
		for _, d := range doubts[s] {
			times = append(times, d.From, d.Through)
		}
	}
	return findGaps(span, times, func(t time.Time) string {
		for _, e := range slices.Backward(eras) {
			for s := range e.choose(part, t) {
				if l.occursTwice(t) {
					return "the clock was set back, so these times have occurred twice" + needsInexact
				} else if i := slices.IndexFunc(doubts[s], func(d Gap) bool { return d.contains(t) }); i >= 0 {
					return doubts[s][i].Reason
				}
				return ""
			}
		}
		if wide.covers(part, t) {
			return unconfirmedKeys + needsInexact
		}
		return "their log has a gap"
	})
}

func (p Period) contains(t time.Time) bool { return !t.Before(p.From) && !t.After(p.Through) }

// findGaps returns the whole seconds within a span for which reasonAt returns a reason. The result of reasonAt may
// change only at the listed times.
func findGaps(span Period, times []time.Time, reasonAt func(time.Time) string) (gaps []Gap) {
	var seconds []time.Time
	for _, t := range append(times, span.From, span.Through) {
		seconds = append(seconds, t.Truncate(time.Second), t.Truncate(time.Second).Add(time.Second))
	}
	slices.SortFunc(seconds, time.Time.Compare)
	seconds = slices.CompactFunc(seconds, time.Time.Equal)
	previous := ""
	for i, t := range seconds {
		reason := ""
		if span.contains(t) { // t is therefore not the last element
			reason = reasonAt(t)
		}
		if reason != "" && reason != previous {
			gaps = append(gaps, Gap{Period{Part: span.Part, From: t}, reason})
		}
		if previous = reason; reason != "" {
			gaps[len(gaps)-1].Through = seconds[i+1].Add(-time.Second)
		}
	}
	return gaps
}

func (s *series) verifyFiles(ctx context.Context, part string, p *Progress) error {
	files := map[string]extent{}
	_, err := s.eachEntry(func(e *entry) bool {
		e.addTo(files)
		return true
	})
	err = errors.Join(err, s.verifyLogs(ctx, files, p))
	if part == keysPart {
		return err
	}
	b, failed := Open(s.dir)
	if failed == nil {
		failed = b.Verify(ctx, p)
	}
	return errors.Join(err, failed)
}
