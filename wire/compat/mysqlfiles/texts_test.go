package mysqlfiles

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const (
	textPairs     = 500_000 // a million texts
	textPairsOnce = 50_000  // pairs in one table
)

// TestRandomTexts asks the server how each proved collation orders a million random texts of its character set, in
// pairs.
func TestRandomTexts(t *testing.T) {
	testenv.LongOnly(t)
	count, seed := testenv.Scale(textPairsOnce, textPairs), testenv.Seed(t)
	s := mysqld.Start(t, mysqld.NewDir(t))
	s.Must("set names utf8, sql_mode=''; create database c; use c")
	charsets := map[string][]*collation.Info{}
	for id := uint16(1); id < firstCollationOfMySQL8; id++ {
		if info, ok := collation.Lookup(id); ok && collation.Ordered(id) && collation.Proved(id) && id != collation.Binary && id != collation.ToLower && id != collation.Unicode520 {
			charsets[info.Charset] = append(charsets[info.Charset], info)
		}
	}
	proved := 0
	for charset, collations := range charsets {
		t.Run(charset, func(t *testing.T) {
			characters := charactersOf(collations[0])
			g := newGenerator(seed)
			for compared := 0; compared < count && !t.Failed(); compared += textPairsOnce {
				pairs := make([][2][]byte, textPairsOnce)
				for i := range pairs {
					pairs[i] = g.pair(characters)
				}
				pairs = storePairs(t, s, charset, pairs)
				for _, c := range collations {
					compareOrder(t, s, c, pairs)
				}
			}
			proved += len(collations)
		})
	}
	t.Logf("%d collations order %d pairs of texts as the server does", proved, count)
}

// orders lists the possible results of STRCMP.
var orders = [...]string{"-1", "0", "1"}

// storePairs returns the pairs as the server has stored them. The server truncates a text at an invalid character.
func storePairs(t *testing.T, s *mysqld.Server, charset string, pairs [][2][]byte) [][2][]byte {
	s.Must("drop table if exists r; create table r (a varchar(40) character set %s, b varchar(40) character set %s) engine=myisam", charset, charset)
	for at := 0; at < len(pairs); at += pairsAtOne {
		var b strings.Builder
		b.WriteString("insert into r values ")
		for i, p := range pairs[at:min(at+pairsAtOne, len(pairs))] {
			if i > 0 {
				b.WriteByte(',')
			}
			fmt.Fprintf(&b, "(x'%x',x'%x')", p[0], p[1])
		}
		s.Must("%s", b.String())
	}
	stored := pairs[:0]
	err := s.Each("select cast(a as binary), cast(b as binary) from r", func(v [][]byte) error {
		stored = append(stored, [2][]byte{append([]byte{}, v[0]...), append([]byte{}, v[1]...)})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return stored
}

func compareOrder(t *testing.T, s *mysqld.Server, c *collation.Info, pairs [][2][]byte) {
	compare, at, wrong := collation.Comparer(c.ID), 0, 0
	err := s.Each(fmt.Sprintf("select strcmp(a collate %s, b collate %s) from r", c.Name, c.Name), func(v [][]byte) error {
		p := pairs[at]
		at++
		if have := max(min(compare(p[0], p[1]), 1), -1); orders[have+1] != string(v[0]) {
			if wrong++; wrong == 1 {
				t.Errorf("%s: %x and %x: have %s, the server %s", c.Name, p[0], p[1], orders[have+1], v[0])
			}
		}
		return nil
	})
	if err != nil || at != len(pairs) {
		t.Fatalf("%s: %d of %d pairs, %v", c.Name, at, len(pairs), err)
	}
	if wrong > 0 {
		t.Errorf("%s: %d of %d pairs are ordered differently", c.Name, wrong, len(pairs))
	}
}
