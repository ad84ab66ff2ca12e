package slab

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/slab/pages"
)

// isStored reports whether a key has an item, even an expired one.
func isStored(h *Handle, key string) (stored bool) {
	k := h.Key(0, []byte(key))
	h.Look(&k, 0, func(Item) { stored = true })
	return stored
}

func TestExpiredItemsAwaitTheirOwner(t *testing.T) {
	const endMS, lateMS = testStartMS + 1000, testStartMS + 3600_000
	promptMS := int64(lateMS)
	for name, remove := range map[string]func(*Handle){
		"sweep": func(h *Handle) { tickRound(h, lateMS) },
		"crawl": func(h *Handle) {
			h.s.SetCrawler(false)
			h.s.Crawl(^uint64(0))
			tickRound(h, lateMS)
		},
		"prompt expiry": func(h *Handle) {
			promptMS += deadlineRecheckMS
			h.s.ExpirePromptly(true)
			h.removeDue(promptMS)
		},
		"flush": func(h *Handle) {
			h.s.Purge()
			h.RemoveFlushed(lateMS)
		},
		"lookup": func(h *Handle) {
			if get(h, "replicated", lateMS) != nil || get(h, "owned", lateMS) != nil {
				t.Error("an expired item is visible")
			}
		},
	} {
		s := newStore(t, Config{LimitBytes: 8 << 20, Loops: 1})
		h, ownerMS := s.Handle(0), int64(endMS+ExpiryGraceMS-1)
		s.UseOwnerClocks(func(slot uint16) int64 {
			if slot == h.Key(0, []byte("owned")).Slot {
				return OwnClock
			}
			return ownerMS
		})
		set(t, h, "owned", []byte("v"), Spec{ExpiresAtMS: endMS})
		set(t, h, "replicated", []byte("v"), Spec{ExpiresAtMS: endMS})
		if remove(h); isStored(h, "owned") || !isStored(h, "replicated") {
			t.Errorf("%s: the owned item is stored: %v, the replicated one: %v", name, isStored(h, "owned"), isStored(h, "replicated"))
		}
		ownerMS++
		s.nowMS.Store(lateMS)
		if remove(h); isStored(h, "replicated") {
			t.Errorf("%s: the item stays after it has expired on its owner", name)
		}
	}
}

func TestFullStoreReclaimsOnlyWhatHasExpiredOnTheOwner(t *testing.T) {
	for _, size := range []int{100, 40_000} {
		for _, evicts := range []bool{false, true} {
			s := newStore(t, Config{LimitBytes: 4 << 20, Loops: 1, Evict: evicts})
			h, ownerMS := s.Handle(0), int64(testStartMS)
			s.UseOwnerClocks(func(uint16) int64 { return ownerMS })
			count := fillUp(t, h, "a", size, Spec{ExpiresAtMS: testStartMS + 1})
			h.Tick(testStartMS + 3600_000)
			if fillUp(t, h, "b", size, Spec{}); s.Stats().Reclaimed > 0 {
				t.Errorf("size %d: %d items were removed before they expired on their owner", size, s.Stats().Reclaimed)
			}
			ownerMS++
			h.Tick(testStartMS + 3600_000)
			if again := fillUp(t, h, "c", size, Spec{}); again < count*8/10 {
				t.Errorf("size %d: %d items replace %d expired ones", size, again, count)
			}
		}
	}
}

func TestTierKeepsValuesThatAwaitTheirOwner(t *testing.T) {
	rules := quietRules
	rules.AgeS = 0
	s, tier := tierStore(t, 16<<20, 50, rules)
	h, ownerMS := s.Handle(0), int64(testStartMS)
	s.UseOwnerClocks(func(uint16) int64 { return ownerMS })
	set(t, h, "key", value(1, 1000), Spec{Evictable: true, ExpiresAtMS: testStartMS + 1})
	h.Tick(testStartMS)
	h.Tick(testStartMS + 3600_000)
	ref := tier.order[0]
	v := tier.values[ref]
	if holds, _ := s.TierHolds(v.head, v.key, ref); !holds {
		t.Error("compaction would drop the value")
	}
	ownerMS = OwnClock
	if holds, _ := s.TierHolds(v.head, v.key, ref); holds {
		t.Error("compaction would keep the value after it has expired on its owner")
	}
}

// Recovery keeps expired keys as long as an overdraft has room for them, and then removes them instead of failing.
func TestRecoveryKeepsExpiredKeysWhileTheyFit(t *testing.T) {
	if !pages.Growable {
		t.Skip("in a race build, the arena has no room for an overdraft")
	}
	s := newStore(t, Config{LimitBytes: 2 << 20, CapacityBytes: 8 << 20, Loops: 1, Evict: true})
	h := s.Handle(0)
	s.SetRecovering(true)
	for i := range 16_000 {
		k := h.Key(0, fmt.Append(nil, i))
		past := &Past{Stamp: uint64(i+1)<<slotBits | uint64(k.Slot), Value: make([]byte, 1000), Spec: Spec{ExpiresAtMS: testStartMS}}
		if err := restore(h, &k, KindSet, past); err != nil {
			t.Fatalf("key %d: %v", i, err)
		}
		if i == 4000 && s.Stats().Reclaimed > 0 {
			t.Fatalf("%d keys were removed, although a touch may follow", s.Stats().Reclaimed)
		}
	}
}

func TestEarliestNowIsTheSlowestLoops(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 8 << 20, Loops: 2})
	if s.Handle(0).Tick(testStartMS + 9); s.EarliestNowMS() != testStartMS {
		t.Errorf("%d before the second loop's first tick", s.EarliestNowMS())
	}
	if s.Handle(1).Tick(testStartMS + 20); s.EarliestNowMS() != testStartMS+9 {
		t.Errorf("%d after it", s.EarliestNowMS())
	}
}

func TestExpiredItemsAreEvictedBeforeLiveOnes(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 8 << 20, Loops: 1, Evict: true})
	h, value := s.Handle(0), make([]byte, 100)
	s.UseOwnerClocks(func(uint16) int64 { return testStartMS })
	h.Tick(testStartMS + 1000)
	for i := range 200_000 {
		set(t, h, fmt.Sprint(i), value, Spec{Evictable: true, ExpiresAtMS: testStartMS + 1})
	}
	if stats := s.Stats(); stats.Evictions > 0 || stats.Reclaimed == 0 {
		t.Errorf("%d items were evicted as live ones, and %d reclaimed", stats.Evictions, stats.Reclaimed)
	}
}

func TestOldTimesRemoveNothingAfterAStepBack(t *testing.T) {
	const endMS, oldMS = testStartMS + 600_000, testStartMS + 3600_000
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, Config{LimitBytes: 8 << 20, Loops: 1})
		h := s.Handle(0)
		s.BeforeStepBack(oldMS - testStartMS)
		set(t, h, "ended", []byte("v"), Spec{ExpiresAtMS: testStartMS - 1})
		set(t, h, "new", []byte("v"), Spec{ExpiresAtMS: endMS})
		if tickRound(h, oldMS); get(h, "new", oldMS) != nil || get(h, "new", testStartMS) == nil {
			t.Error("a loop with the old time has removed a new item")
		}
		if isStored(h, "ended") {
			t.Error("an item that has expired by both times is kept")
		}
		for tick := time.Tick(time.Second); s.stepsBackMS.Load() > 0; {
			<-tick
		}
		if tickRound(h, oldMS); isStored(h, "new") {
			t.Error("expired items are still kept")
		}
	})

	s := newStore(t, Config{LimitBytes: 8 << 20, Loops: 1})
	h := s.Handle(0)
	s.UseOwnerClocks(func(uint16) int64 { return testStartMS })
	set(t, h, "new", []byte("v"), Spec{ExpiresAtMS: testStartMS - 3000_000})
	if tickRound(h, testStartMS); !isStored(h, "new") {
		t.Error("a replica has removed a new item by its owner's old time")
	}
	set(t, h, "renewed", []byte("v"), Spec{})
	k := h.Key(0, []byte("renewed"))
	touch := Change{Key: k, Kind: KindTouch, Past: Past{Stamp: 1<<40 | uint64(k.Slot), Spec: Spec{ExpiresAtMS: testStartMS - 3000_000}}}
	if err := h.Restore([]Change{touch}, testStartMS+60_000); err != nil {
		t.Fatal(err)
	}
	if tickRound(h, testStartMS+60_000); isStored(h, "new") || !isStored(h, "renewed") {
		t.Errorf("a minute later, the first item is stored: %v, one that was just touched: %v", isStored(h, "new"), isStored(h, "renewed"))
	}
}
