package slab

import "github.com/pandabeardb/panda/slab/pages"

// system holds the store's system calls for memory, so that tests can make them fail.
type system struct {
	open     func(b []byte) error // makes reserved memory accessible
	reopen   func(b []byte) error // makes memory accessible again after discard; nil if memory stays accessible
	populate func(b []byte) error // prefaults memory
	discard  func(b []byte) error // releases memory, which then reads as zero
	spare    func(n int) (pages.Mapping, error)
	strict   bool // accessible memory counts as committed
}

func theSystem() *system {
	return &system{open: pages.Open, populate: pages.Populate, discard: pages.Discard, spare: spareMemory, strict: pages.Strict()}
}

// spareMemory maps memory that is never touched.
func spareMemory(n int) (pages.Mapping, error) { return pages.Zeroed(n, true) }

const (
	// openStep is the number of runs made accessible per system call under strict overcommit: 32 MB. It exceeds
	// populateAhead, so that the populator stays ahead.
	openStep = 32 << 20 >> runShift
	// openLeast is tried when the kernel refuses openStep.
	openLeast = hugeRuns
	// spareBytes is memory that the store sets aside for the Go runtime under strict overcommit. The store holds this
	// memory while growing, and releases it when the kernel refuses more. The runtime allocates 64 MB at a time, and ends
	// the process if that fails.
	spareBytes = 80 << 20
	// reachAll is the value of arena.reach as long as the kernel has refused no memory.
	reachAll = int(^uint(0) >> 1)
)

// openFirst makes the store's initial memory accessible. It opens the whole arena if that is free of cost and the
// kernel allows it, and otherwise only the first step.
func (s *Store) openFirst() error {
	a := &s.arena
	a.reach = reachAll
	if !s.system.strict && s.system.open(s.memory.Bytes) == nil {
		a.open = len(a.runs)
		return nil
	}
	s.system.strict = true
	if err := s.holdSpare(); err != nil {
		return err
	}
	return s.opened(s.openFrom(0, a.limit))
}

// holdSpare maps spareBytes, unless they are already held. Once the populator has started, no other goroutine calls
// holdSpare.
func (s *Store) holdSpare() error {
	a := &s.arena
	a.mu.Lock()
	held := a.spareHeld || !s.system.strict
	a.mu.Unlock()
	if held {
		return nil
	}
	m, err := s.system.spare(spareBytes)
	if err == nil {
		a.mu.Lock()
		a.spare, a.spareHeld = m, true
		a.mu.Unlock()
	}
	return err
}

// openFrom makes the next step of the arena accessible, and returns where that step ends. A step that starts below
// `limit` does not extend beyond it. Repeating a step is harmless.
func (s *Store) openFrom(from, limit int) (to int, err error) {
	for _, step := range [...]int{openStep, openLeast} {
		to = min(from+step, len(s.arena.runs))
		if from < limit {
			to = min(to, limit)
		}
		if err = s.system.open(s.memory.Bytes[from<<runShift : to<<runShift]); err == nil {
			return to, nil
		}
	}
	return from, err
}

// The method `opened` records the result of openFrom. If the kernel refused, the store is limited to the accessible
// memory until the populator's retry succeeds. The arena is locked.
func (s *Store) opened(to int, err error) error {
	a := &s.arena
	if err != nil {
		_ = a.spare.Release() // fails if nothing is mapped
		a.spare, a.spareHeld = pages.Mapping{}, false
		a.reach, a.refusal = a.open, err
		return err
	}
	a.open, a.reach = max(a.open, to), reachAll
	return nil
}

// openMore makes more memory accessible for a loop that is ahead of the populator. The arena is locked.
func (s *Store) openMore() bool {
	a := &s.arena
	return a.reach == reachAll && s.opened(s.openFrom(a.open, a.limit)) == nil
}

// openAhead makes memory accessible before the loops need it. It releases the arena lock during system calls.
func (s *Store) openAhead() {
	a := &s.arena
	for {
		a.mu.Lock()
		from, limit, wants := a.open, a.limit, a.wantsOpen()
		a.mu.Unlock()
		if !wants {
			return
		}
		to, err := from, s.holdSpare()
		if err == nil {
			to, err = s.openFrom(from, limit)
		}
		a.mu.Lock()
		err = s.opened(to, err)
		a.mu.Unlock()
		if err != nil {
			return
		}
	}
}

// wantsOpen reports whether the accessible memory is nearly used up.
func (a *arena) wantsOpen() bool {
	return a.open < min(max(int(a.fresh), a.to)+openStep, a.limit, len(a.runs))
}

// reportRefusal calls Config.Refused once if the kernel has granted less memory than the limit.
func (s *Store) reportRefusal() {
	a := &s.arena
	a.mu.Lock()
	err, open := a.refusal, int64(a.open)<<runShift
	a.mu.Unlock()
	if p := &s.populator; err != nil && !p.refusalReported {
		p.refusalReported = true
		if s.refused != nil {
			s.refused(open, err)
		}
	}
}
