package sql

import (
	"testing"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// TestIdleSessionReleasesLiterals checks that an idle session holds no reference to a query's text, which would keep the
// connection's buffer alive.
func TestIdleSessionReleasesLiterals(t *testing.T) {
	s := &Session{server: new(Server), variables: &variables.Session{}}
	s.evalSession.Collation = collation.DefaultOf("latin1")
	kept := func() (n int) {
		for _, v := range s.parseCache.literals[:cap(s.parseCache.literals)] {
			if !v.IsNull() {
				n++
			}
		}
		return n
	}
	text := []byte("SELECT a FROM t WHERE a = 'text' AND b = 5")
	if q, _ := s.lookupParseCache(text); q != nil || kept() != 0 {
		t.Errorf("first execution: %v, %d values", q, kept())
	}
	if q, parameters := s.lookupParseCache(text); q == nil || len(parameters) != 2 || kept() != 2 {
		t.Errorf("second execution: %v, %d values", parameters, kept())
	}
	if s.parseCache.releaseLiterals(); kept() != 0 {
		t.Errorf("%d values are still referenced", kept())
	}
	if q, _ := s.lookupParseCache([]byte("SELECT a FROM t WHERE a = 'text' AND b = (SELECT 1)")); q != nil || kept() != 0 {
		t.Errorf("a query that cannot be normalized: %v, %d values", q, kept())
	}
}

func TestRepeatedShapeIsCachedAtOnce(t *testing.T) {
	server := new(Server)
	cachedAfter := func(text string, runs int) bool {
		s := &Session{server: server, variables: &variables.Session{}}
		s.evalSession.Collation = collation.DefaultOf("latin1")
		for range runs - 1 {
			s.lookupParseCache([]byte(text))
		}
		q, _ := s.lookupParseCache([]byte(text))
		return q != nil
	}
	const text = "SELECT a FROM t WHERE a = 1"
	for range 2 {
		if cachedAfter(text, 1) {
			t.Error("a statement that no session has repeated is cached")
		}
	}
	if !cachedAfter(text, 2) || !cachedAfter(text+"2", 1) {
		t.Error("a repeated statement is not cached")
	}
	if cachedAfter(text+" AND b = 2", 1) {
		t.Error("another statement is cached")
	}
}
