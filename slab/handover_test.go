package slab

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// newHandover creates a Handover with ordinary files, which suffice for tests.
func newHandover(t *testing.T) *Handover {
	t.Helper()
	var files [2]*os.File
	for i, name := range []string{"arena", "metadata"} {
		f, err := os.Create(filepath.Join(t.TempDir(), name))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { f.Close() })
		files[i] = f
	}
	return &Handover{Arena: files[0], Metadata: files[1]}
}

// TestHandOver hands all items from store to store twice. Another store that uses the same files starts empty, because
// the items have been taken.
func TestHandOver(t *testing.T) {
	for name, system := range map[string]func() *system{"": func() *system { return nil }, "strict": func() *system {
		s := theSystem()
		s.strict = true
		return s
	}} {
		t.Run(name, func(t *testing.T) {
			h := newHandover(t)
			c := Config{LimitBytes: 64 << 20, Loops: 2, Evict: true, StartMS: testStartMS, FileSettings: []Field{{"a", "1"}}, system: system()}
			first, err := New(c)
			if err != nil {
				t.Fatal(err)
			}
			items := storeAllKinds(t, first, 2000)
			if missing := checkItems(t, first, items); missing > 0 {
				t.Fatalf("%d items are missing before the handover", missing)
			}
			s := first
			for range 2 {
				if err := s.HandOver(h, testStartMS, []Field{{"b", "2"}}, nil); err != nil {
					t.Fatal(err)
				}
				s.Close()
				c.Handover, c.system = h, system()
				if s, err = New(c); err != nil {
					t.Fatal(err)
				}
				if r := s.Restart(); !r.Restored || valueOf(r.State, "b") != "2" || r.Items != int64(len(items)) {
					t.Fatalf("%+v", r)
				}
				if missing := checkItems(t, s, items); missing > 0 {
					t.Fatalf("%d items are missing", missing)
				}
			}
			third, err := New(c)
			if err != nil || third.Restart().Restored {
				t.Fatalf("the memory was taken over twice: %+v, %v", third.Restart(), err)
			}
			third.Close()
			storeAllKinds(t, s, 5000) // the store accepts writes, and evicts
			s.Close()
		})
	}
}

// TestHandOverThatDoesNotFit checks that an incompatible store starts empty and reports why. With MustFit, New fails
// and leaves the data in place.
func TestHandOverThatDoesNotFit(t *testing.T) {
	h := newHandover(t)
	c := Config{LimitBytes: 16 << 20, Evict: true, StartMS: testStartMS, FileSettings: []Field{{"a", "1"}}}
	s, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	storeAllKinds(t, s, 100)
	if err := s.HandOver(h, testStartMS, nil, nil); err != nil {
		t.Fatal(err)
	}
	s.Close()
	c.Handover, c.FileSettings, c.MustFit = h, []Field{{"a", "2"}}, true
	if _, err := New(c); !errors.Is(err, ErrMisfit) {
		t.Errorf("with MustFit: %v", err)
	}
	c.MustFit = false
	s, err = New(c)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if r := s.Restart(); r.Restored || r.Field != "a" || r.Saved != "1" || r.Wanted != "2" || s.Stats().Items != 0 {
		t.Errorf("%+v", r)
	}
}
