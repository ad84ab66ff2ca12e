package backup

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab"
)

// An ownerView is what node 1 knows of its cluster.
type ownerView struct {
	table       *route.Table
	hasMajority bool
	removed     bool
}

func (v *ownerView) service() *Service {
	return &Service{Cluster: &Cluster{Table: func() *route.Table { return v.table }, Removed: func() bool { return v.removed },
		Refresh: func(context.Context) error {
			if !v.hasMajority {
				return errors.New("no voter")
			}
			return nil
		}}}
}

func allSlots() (slots []uint16) {
	for slot := range uint16(slab.Slots) {
		slots = append(slots, slot)
	}
	return slots
}

func ownedBy(id route.NodeID) *route.Table {
	return new(route.Table).With(1, allSlots(), func(uint16) []route.NodeID { return []route.NodeID{id} })
}

// Node 1 archives second 1 with a majority, second 2 without one, and second 3 after the outage has ended.
func TestEndsOfAnOutage(t *testing.T) {
	const exact, inexact, missing = "exact", "inexact", "missing"
	for name, c := range map[string]struct {
		after             ownerView
		restarted, paused bool
		want              [4]string // for the end, and for each second
	}{
		"the majority returns": {after: ownerView{table: ownedBy(1), hasMajority: true}, want: [4]string{exact, exact, exact, exact}},
		"it was replaced":      {after: ownerView{table: ownedBy(2), hasMajority: true}, want: [4]string{inexact, exact, inexact, missing}},
		"it has left":          {want: [4]string{inexact, exact, inexact, inexact}},
		"during a pause":       {after: ownerView{table: ownedBy(1)}, paused: true, want: [4]string{inexact, exact, inexact, inexact}},
		"never confirmed":      {after: ownerView{table: ownedBy(1)}, restarted: true, want: [4]string{inexact, inexact, inexact, inexact}},
	} {
		t.Run(name, func(t *testing.T) {
			view, archive, began := ownerView{table: ownedBy(1), hasMajority: !c.restarted}, &Archive{Dir: t.TempDir()}, time.Now().Truncate(time.Second).Add(-time.Minute)
			second := func(n int) time.Time { return began.Add(time.Duration(n) * time.Second) }
			a := &Archiver{ArchiveOptions: ArchiveOptions{Dir: archive.Dir}, service: view.service()}
			os.Mkdir(filepath.Join(a.Dir, keysPart), dirMode)
			openReach(a.Dir, keysPart)
			w := &changesWriter{dir: a.newSeriesDir(keysPart, 1), job: &job{archiver: a, node: 1, slots: allSlots()}, extent: extent{Name: changesName}, from: began}
			for i, next := range []ownerView{view, {table: view.table}, c.after} {
				if view = next; !c.paused {
					w.confirmAt = time.Time{}
				}
				if err := errors.Join(w.add(frameMessage, []byte("{}")), w.commitIfOwner(t.Context(), second(i+1))); (err != nil) != (c.want[i+1] == missing) {
					t.Fatalf("second %d: %v", i+1, err)
				}
			}
			w.close()
			l, _ := listSeries(a.Dir, keysPart)
			gaps := l.gaps(keysPart, nil, time.Time{})
			for i, at := range []time.Time{{}, second(1), second(2), second(3)} {
				_, _, refusal := new(restorer).find(archive, keysPart, at)
				r := &restorer{to: Destination{Inexact: true}, ctx: t.Context(), progress: new(Progress)}
				chosen, until, err := r.find(archive, keysPart, at)
				for s := range chosen {
					_, err = r.readUpTo(s, until, func(*entry) {})
				}
				got := missing
				if err == nil && refusal == nil && r.Warnings == nil {
					got = exact
				} else if err == nil && refusal != nil && r.Warnings != nil {
					got = inexact
				}
				listed := len(gaps) == 1 && gaps[0].contains(at) && strings.HasPrefix(gaps[0].Reason, unconfirmedKeys)
				if got != c.want[i] || i > 0 && listed != (got == inexact) {
					t.Errorf("time %d is %s, want %s: %v; %v; gaps %v", i, got, c.want[i], refusal, err, gaps)
				}
			}
		})
	}
}

func TestRemovedNodeIsNoSourceOfKeys(t *testing.T) {
	view := &ownerView{removed: true}
	if s := view.service(); s.checkSource(allSlots()) != errRemoved || s.refreshTable(t.Context(), 1) {
		t.Error("an operation that began before the removal can end as confirmed")
	}
}

func TestUnconfirmedTimesAreRetained(t *testing.T) {
	now := time.Now()
	ago := func(hours time.Duration) time.Time { return now.Add(-hours * time.Hour) }
	l := listing{all: []*series{
		{seriesHead: seriesHead{From: ago(9), Slots: bitsOf(allSlots())}, through: ago(8), unconfirmed: ago(1)},
		{seriesHead: seriesHead{From: ago(7), Slots: bitsOf(allSlots())}, through: now},
	}}
	if l.expired(keysPart, now, 2*time.Hour, 1) != nil || len(l.expired(keysPart, now, time.Minute, 1)) != 1 {
		t.Error("a series must expire with its last unconfirmed time")
	}
}
