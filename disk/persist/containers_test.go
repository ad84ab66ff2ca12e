package persist

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object/objecttest"
)

// containers is a rig with Redis's types, including a hash so large that a snapshot stores it in parts.
type containers struct {
	*rig
	node *objecttest.Node
	mu   sync.Mutex // guards the random numbers for the large hash
	rand *rand.Rand
}

const bigPairs = 1500

func openContainers(t *testing.T, c Config) *containers {
	t.Helper()
	node := objecttest.Open(t, 2, 64<<20)
	r := &containers{rig: &rig{t: t, store: node.Store}, node: node, rand: rand.New(rand.NewPCG(1, 2))}
	var err error
	if r.k, err = Open(c, node.Store); err != nil {
		t.Fatal(err)
	}
	return r
}

// changeBig sets two fields to the same value in one command.
func (r *containers) changeBig(loop, i int) {
	s := r.node.Spaces[loop]
	s.Lock([]byte("big"), objecttest.NowMS)
	defer s.Unlock()
	h, err := s.EditHash([]byte("big"))
	if err != nil {
		r.t.Error(err)
		return
	}
	r.mu.Lock()
	value := bytes.Repeat([]byte{byte('a' + r.rand.IntN(26))}, 100+r.rand.IntN(200))
	r.mu.Unlock()
	for _, side := range "ab" {
		if _, err := h.Put(fmt.Appendf(nil, "%c%d", side, i), value); err != nil {
			r.t.Error(err)
		}
	}
}

// rotateQueue pushes to a list that exceeds partBytes, and pops from its other end.
func (r *containers) rotateQueue(loop, i int) {
	s := r.node.Spaces[loop]
	s.Lock([]byte("queue"), objecttest.NowMS)
	defer s.Unlock()
	l, err := s.EditList([]byte("queue"))
	if err == nil {
		err = l.Insert(l.Len(), fmt.Appendf(nil, "%-600d", i))
	}
	if err != nil {
		r.t.Error(err)
	} else if l.Len() > bigPairs {
		l.Delete(0, 1)
	}
}

// wantPairs checks that the fields set by changeBig are equal.
func (r *containers) wantPairs() {
	r.t.Helper()
	s := r.node.Spaces[0]
	s.Lock([]byte("big"), objecttest.NowMS)
	defer s.Unlock()
	h, err := s.ReadHash([]byte("big"))
	if err != nil || h == nil || h.Len() != 2*bigPairs {
		r.t.Fatalf("the hash is incomplete: %v", err)
	}
	for i := range bigPairs {
		a, _ := h.Get(fmt.Appendf(nil, "a%d", i))
		a = bytes.Clone(a)
		if b, _ := h.Get(fmt.Appendf(nil, "b%d", i)); !bytes.Equal(a, b) {
			r.t.Fatalf("half a command: field %d is %.20q and %.20q", i, a, b)
		}
	}
}

// load changes all kinds of keys from both loops, and takes snapshots concurrently.
func (r *containers) load(commands int) {
	before := func(int) {}
	if r.k.Logs() {
		before = func(loop int) { r.k.Loop(loop).BeginTurn() }
	}
	for i := range bigPairs {
		before(0)
		r.changeBig(0, i)
		r.rotateQueue(0, i)
		r.wait(0)
	}
	var loops sync.WaitGroup
	for loop := range 2 {
		i := loop
		loops.Go(func() {
			r.node.Load(loop, commands, before, func(loop int) {
				r.changeBig(loop, i%bigPairs)
				r.rotateQueue(loop, i)
				i += 7
				r.wait(loop)
			})
		})
	}
	for range 3 {
		if err := r.k.Snapshot(); err != nil {
			r.t.Error(err)
		}
	}
	loops.Wait()
}

func (r *containers) texts() map[string]string {
	all := map[string]string{}
	for _, key := range append(objecttest.Keys(), "big", "queue") {
		if text := r.node.Text([]byte(key)); text != "" {
			all[key] = text
		}
	}
	return all
}

// Every acknowledged change survives a crash, even if snapshots were taken while containers changed.
func TestContainersSurvive(t *testing.T) {
	disk := diotest.New()
	c := testConfig(disk, ModeLog, FsyncAlways)
	c.SegmentBytes = 4 << 20
	r := openContainers(t, c)
	r.load(1000)
	want := r.texts()
	crashed := disk.Crash(diotest.Tears(1)[0])
	if err := r.k.Close(); err != nil {
		t.Error(err)
	}
	c.Disk = crashed
	again := openContainers(t, c)
	again.wantPairs()
	sameContents(t, again.texts(), want)
	if len(want) < 30 {
		t.Errorf("%d keys", len(want))
	}
	if err := again.k.Close(); err != nil {
		t.Error(err)
	}
}

// Without a log, a snapshot holds each container as it was at one point in time.
func TestContainersInSnapshots(t *testing.T) {
	disk := diotest.New()
	c := testConfig(disk, ModeSnapshot, FsyncNo)
	r := openContainers(t, c)
	r.load(1000)
	crashed := disk.Crash(diotest.Tears(1)[0])
	want := r.texts()
	if err := r.k.Close(); err != nil {
		t.Error(err)
	}
	c.Disk = crashed
	again := openContainers(t, c)
	again.wantPairs()
	if err := again.k.Close(); err != nil {
		t.Error(err)
	}
	c.Disk = disk
	again = openContainers(t, c)
	sameContents(t, again.texts(), want)
	if err := again.k.Close(); err != nil {
		t.Error(err)
	}
}

// A key whose value is on flash can become a container before the snapshot has read that value.
func TestSnapshotOfAValueThatBecameAContainer(t *testing.T) {
	disk, node := diotest.New(), objecttest.Open(t, 2, 64<<20)
	tier := &memoryTier{values: map[slab.TierRef][]byte{}, store: node.Store}
	node.Store.UseTier(tier, slab.TierRules{LeastBytes: 512, AgeS: 0})
	r, key := &containers{rig: &rig{t: t, store: node.Store}, node: node, rand: rand.New(rand.NewPCG(1, 2))}, []byte("big")
	c := testConfig(disk, ModeLog, FsyncNo)
	c.FetchTier = func(list []TierFetch) {
		s := node.Spaces[1]
		s.Lock(key, objecttest.NowMS)
		s.Remove(key)
		s.Unlock()
		r.changeBig(1, 0)
		r.wait(1)
		tier.fetch(list)
	}
	var err error
	if r.k, err = Open(c, node.Store); err != nil {
		t.Fatal(err)
	}
	node.SetItem(0, string(key), 2000)
	r.wait(0)
	testenv.Await(t, "the move to flash", func() bool {
		node.Store.Handle(0).Tick(objecttest.NowMS + 1000)
		return len(tier.values) > 0
	})
	if err := r.k.Snapshot(); err != nil {
		t.Fatal(err)
	}
	want := node.Text(key)
	r.close()
	again := openContainers(t, testConfig(disk, ModeLog, FsyncNo))
	defer again.close()
	if got := again.node.Text(key); got != want {
		t.Errorf("got %.100q, want %.100q", got, want)
	}
}

// The parts of a container must be restored in order, even if the snapshot is read in many pieces.
func TestContainerLargerThanTheReadsOfASnapshot(t *testing.T) {
	const fields = 20_000
	disk, key := diotest.New(), []byte("huge")
	r := openContainers(t, testConfig(disk, ModeLog, FsyncNo))
	for s, i := r.node.Spaces[0], 0; i < fields; r.wait(0) {
		s.Lock(key, objecttest.NowMS)
		h, err := s.EditHash(key)
		for end := i + 500; i < end && err == nil; i++ {
			_, err = h.Put(fmt.Append(nil, i), make([]byte, 430))
		}
		if s.Unlock(); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.k.Snapshot(); err != nil {
		t.Fatal(err)
	}
	r.close()
	for range 4 {
		again := openContainers(t, testConfig(disk, ModeLog, FsyncNo))
		s := again.node.Spaces[0]
		s.Lock(key, objecttest.NowMS)
		if h, err := s.ReadHash(key); h == nil || h.Len() != fields {
			t.Errorf("the hash is incomplete: %v", err)
		}
		s.Unlock()
		again.close()
	}
}
