package mysqlfiles

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const (
	pairsShort = 1500 // pairs of each kind, for each collation, in `go test`
	pairsLong  = 1 << 20
	pairsAtOne = 5000 // pairs in one statement
)

// TestCollations asks MySQL how it orders pairs of texts. It pairs each character of a character set with the next one
// in panda's order, and adds some random texts. For the collations listed by collation.Proved, all results must equal
// panda's.
func TestCollations(t *testing.T) {
	limit := pairsShort
	all := testenv.Long()
	if all {
		limit = pairsLong
	}
	s := mysqld.Start(t, mysqld.NewDir(t))
	s.Must("set names utf8, sql_mode=''; create database c; use c")
	g := newGenerator(testenv.Seed(t))
	proved := 0
	for id := uint16(1); id < firstCollationOfMySQL8; id++ {
		info, ok := collation.Lookup(id)
		if !ok || id == collation.Unicode520 || id == collation.ToLower || !collation.Ordered(id) || !all && (!collation.Proved(id) || g.chance(88)) {
			continue
		}
		characters := charactersOf(info)
		compare := collation.Comparer(id)
		slices.SortStableFunc(characters, func(a, b []byte) int { return compare(a, b) })
		var pairs [][2][]byte
		for i := range characters[1:] {
			pairs = append(pairs, [2][]byte{characters[i], characters[i+1]})
		}
		if len(pairs) > limit {
			at := g.IntN(len(pairs) - limit)
			pairs = pairs[at : at+limit]
		}
		for range pairsShort {
			pairs = append(pairs, g.pair(characters))
		}
		pairs = append(pairs, letterPairs(info, compare)...)
		wrong, example := comparePairs(s, info, pairs)
		switch {
		case wrong == 0 && collation.Proved(id):
			proved++
		case wrong == 0:
			t.Logf("PROVED %d %s: equal in %d pairs, and not in the list", id, info.Name, len(pairs))
		case collation.Proved(id):
			t.Errorf("%s: %d of %d pairs are ordered differently: %s", info.Name, wrong, len(pairs), example)
		default:
			t.Logf("not proved: %s: %d of %d pairs: %s", info.Name, wrong, len(pairs), example)
		}
	}
	t.Logf("%d collations are equal to the server's", proved)
	if proved < 20 {
		t.Errorf("only %d collations were compared", proved)
	}
}

// letterPairs returns all texts of two characters in the range @ to DEL. Each text is paired with the next one in sort
// order. In some languages, two letters sort as one.
func letterPairs(info *collation.Info, compare collation.Compare) (pairs [][2][]byte) {
	charset := collation.CharsetOf(info.ID)
	if info.CharMax == 1 || !charset.Known() {
		return nil
	}
	var texts [][]byte
	for x := '@'; x < 0x80; x++ {
		for y := '@'; y < 0x80; y++ {
			a, _ := charset.Encode(x)
			b, _ := charset.Encode(y)
			texts = append(texts, slices.Concat(a, b))
		}
	}
	slices.SortStableFunc(texts, compare)
	for i := range texts[1:] {
		pairs = append(pairs, [2][]byte{texts[i], texts[i+1]})
	}
	return pairs
}

// charactersOf returns the bytes of every character in a character set.
func charactersOf(info *collation.Info) (characters [][]byte) {
	if info.CharMax == 1 {
		for b := range 256 {
			characters = append(characters, []byte{byte(b)})
		}
		return characters
	}
	charset := collation.CharsetOf(info.ID)
	if !charset.Known() { // the server omits invalid characters
		for high := 0x81; high < 0xff; high++ {
			for low := 0x40; low < 0xff; low++ {
				characters = append(characters, []byte{byte(high), byte(low)})
			}
		}
	}
	for r := rune(0); r < 0x10000; r++ {
		if c, ok := charset.Encode(r); ok && utf8.ValidRune(r) {
			characters = append(characters, c)
		}
	}
	for r := rune(0x10000); r < 0x20000; r += 97 {
		if c, ok := charset.Encode(r); ok {
			characters = append(characters, c)
		}
	}
	return characters
}

// pair returns two similar texts, made from the given characters.
func (g *generator) pair(characters [][]byte) [2][]byte {
	random := func() []byte {
		if g.chance(60) { // pick from the first characters: ASCII and those that sort near it
			return characters[g.IntN(min(len(characters), 1500))]
		}
		return characters[g.IntN(len(characters))]
	}
	var a, b [][]byte
	for range g.IntN(10) {
		a = append(a, random())
	}
	b = slices.Clone(a)
	for range 1 + g.IntN(2) {
		switch at := g.IntN(len(b) + 1); {
		case at == len(b):
			b = append(b, random())
		case g.chance(30):
			b = slices.Delete(b, at, at+1)
		default:
			b[at] = random()
		}
	}
	return [2][]byte{slices.Concat(a...), slices.Concat(b...)}
}

// comparePairs counts the pairs that the server orders differently.
func comparePairs(s *mysqld.Server, info *collation.Info, pairs [][2][]byte) (wrong int, example string) {
	s.Must("drop table if exists p")
	column := fmt.Sprintf("varchar(40) character set %s collate %s", info.Charset, info.Name)
	if info.ID == collation.Binary {
		column = "varbinary(160)"
	}
	s.Must("create table p (n int auto_increment primary key, a %s, b %s) engine=myisam", column, column)
	for len(pairs) > 0 {
		var b strings.Builder
		some := pairs[:min(pairsAtOne, len(pairs))]
		pairs = pairs[len(some):]
		b.WriteString("insert into p (a, b) values ")
		for i, p := range some {
			if i > 0 {
				b.WriteByte(',')
			}
			fmt.Fprintf(&b, "(x'%x',x'%x')", p[0], p[1])
		}
		s.Must("%s", b.String())
	}
	compare := collation.Comparer(info.ID)
	err := s.Each("select strcmp(a,b), cast(a as binary), cast(b as binary) from p", func(v [][]byte) error {
		have := max(min(compare(v[1], v[2]), 1), -1)
		if fmt.Sprint(have) != string(v[0]) {
			wrong++
			example = fmt.Sprintf("%x and %x: have %d, the server %s", v[1], v[2], have, v[0])
		}
		return nil
	})
	if err != nil {
		return 1, err.Error()
	}
	return wrong, example
}
