package fulltext

import (
	"math"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/words"
)

// FuzzQueries runs any search of MyISAM and InnoDB on any row. A score is a number that does not depend on earlier
// rows, and InnoDB's index must list each row that matches.
func FuzzQueries(f *testing.F) {
	for i, question := range []string{`+apple -(grape <plum) ~"red pie" cher*`, `"apple pie" @3 >cherry`, "äpple, the pie", "日本語 +app*"} {
		f.Add(question, "Apple-pie with cherry 日本語", uint8(i*5))
	}
	f.Fuzz(func(t *testing.T, question, text string, options uint8) {
		id := collation.DefaultOf([]string{"utf8", "latin1", "utf8mb4", "sjis"}[options%4])
		row, tokenizer := texts(text), NewTokenizer(id, nil)
		checkScore(t, ParseBooleanQuery(tokenizer, []byte(question), DefaultBooleanSyntax).Relevance, row, texts(question))
		natural := NewNaturalQuery(tokenizer, []byte(question))
		for _, counted := range [][][]byte{row, texts(question), nil, nil, nil} {
			natural.CountRow(counted)
		}
		checkScore(t, natural.Relevance, row, texts(question))

		s := &words.Splitter{Alphabet: words.NewAlphabet(id), Compare: collation.Comparer(id), Ngrams: options&4 != 0, Rules: disk.DefaultWordRules}
		q, err := ParseInnoDBQuery(s, []byte(question), options&16 == 0)
		if err != nil {
			return
		}
		q.Weigh(func(sought []disk.Word) (int64, []int64, error) {
			return 10, slices.Repeat([]int64{1}, len(sought)), nil
		})
		isListed := func(w disk.Word) bool {
			return slices.ContainsFunc(s.Distinct(row), func(word []byte) bool {
				return s.Compare(word, w.Text) == 0 || w.Prefix && s.NewPrefix(w.Text).Matches(word)
			})
		}
		if checkScore(t, q.Relevance, row, texts(question)) != 0 && !slices.ContainsFunc(q.Required(), isListed) {
			t.Fatalf("the row matches, but has none of %+v", q.Required())
		}
	})
}

func checkScore(t *testing.T, relevance func([][]byte) float32, row, other [][]byte) float32 {
	score := relevance(row)
	relevance(other)
	if again := relevance(row); again != score || math.IsInf(float64(score), 0) {
		t.Fatalf("the score is %v, then %v", score, again)
	}
	return score
}
