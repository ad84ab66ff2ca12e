package sql

import (
	"testing"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// TestIdleSessionReleasesLiterals checks that an idle session holds no reference to a query's text, which would keep the
// connection's buffer alive.
func TestIdleSessionReleasesLiterals(t *testing.T) {
	s := &Session{variables: &variables.Session{}}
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
