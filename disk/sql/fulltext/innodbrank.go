package fulltext

import "slices"

// Relevance returns 0 if a row does not match. Otherwise it is the sum of count × weight over the matching words, plus a boost
// between -1 and 1 from the operators >, < and ~.
func (q *InnoDBQuery) Relevance(texts [][]byte) float32 {
	q.texts, q.present, q.matched = texts, q.present[:0], q.matched[:0]
	if q.countWords(); len(q.present) == 0 {
		return 0
	}
	_, rank := q.match(&clause{group: q.clauses})
	own := len(q.matched)
	for _, w := range q.present {
		if w.expanded {
			q.matched = append(q.matched, w)
		}
	}
	slices.SortFunc(q.matched[own:], func(a, b *searchWord) int { return q.splitter.Compare(a.text, b.text) }) // the order affects the rounding
	for _, w := range q.matched {
		rank += float32(float64(w.count) * w.weight)
		w.count = 0
	}
	for _, w := range q.present {
		w.first, w.count, w.exact = nil, 0, false
	}
	return rank
}

// countWords finds the search words in the current row.
func (q *InnoDBQuery) countWords() {
	for _, text := range q.texts {
		for word, indexed := range q.splitter.Split(text) {
			if !indexed || !q.initials.Admit(word) {
				continue
			}
			equal := q.find(word)
			if equal != nil {
				equal.exact = true
				q.countWord(equal, word)
			}
			for _, w := range q.prefixes {
				if w != equal && w.prefix.Matches(word) {
					q.countWord(w, word)
				}
			}
		}
	}
}

func (q *InnoDBQuery) countWord(w *searchWord, word []byte) {
	order := 0
	if w.first == nil {
		order, q.present = -1, append(q.present, w)
	} else if w.prefix != nil {
		order = q.splitter.Compare(word, w.first)
	}
	if order < 0 {
		w.first, w.count = word, 1
	} else if order == 0 {
		w.count++
	}
}

// match reports whether the current row matches a clause, whatever its operator. If so, it adds the words to q.matched.
func (q *InnoDBQuery) match(c *clause) (matches bool, boost float32) {
	if c.terms == nil {
		before := len(q.matched)
		if matches, boost = q.matchGroup(c.group); !matches {
			q.matched, boost = q.matched[:before], 0
		}
		return matches, boost
	}
	switch {
	case slices.ContainsFunc(c.terms, func(t *searchTerm) bool { return t.word.count == 0 || !t.prefix && !t.word.exact }):
	case len(c.phrase) <= 1:
		matches = true
	case c.distance > 0:
		matches = q.hasWithin(c.terms, c.distance)
	default:
		matches = q.hasPhrase(c.phrase)
	}
	for i := 0; matches && i < len(c.terms); i++ {
		q.matched = append(q.matched, c.terms[i].word)
	}
	return matches, 0
}

func addBoost(a, b float32) float32 { return min(max(a+b, -1), 1) }

// matchGroup tests the optional clauses first, and then those with + and -.
func (q *InnoDBQuery) matchGroup(group []clause) (matches bool, boost float32) {
	for i := range group {
		c := &group[i]
		if c.operator == '+' || c.operator == '-' || c.operator == '~' && !matches { // ~ only lowers an earlier match
			continue
		}
		found, inner := q.match(c)
		if found && !matches {
			matches, boost = true, inner
		}
		if found && c.operator == '>' {
			boost = addBoost(boost, 1)
		} else if found && c.operator != 0 {
			boost = addBoost(boost, -1)
		}
	}
	for i := range group {
		if c := &group[i]; c.operator == '+' || c.operator == '-' {
			found, inner := q.match(c)
			if found != (c.operator == '+') {
				return false, 0
			}
			matches, boost = matches || found, addBoost(boost, inner)
		}
	}
	return matches, boost
}

// hasPhrase reports whether one column has the words in sequence.
func (q *InnoDBQuery) hasPhrase(phrase [][]byte) bool {
	recent := make([][]byte, len(phrase)) // a ring
	for _, text := range q.texts {
		n := 0
		for word := range q.splitter.Split(text) {
			recent[n%len(recent)] = word
			n++
			same := n >= len(phrase)
			for i := 0; same && i < len(phrase); i++ {
				same = q.splitter.Compare(recent[(n+i)%len(recent)], phrase[i]) == 0
			}
			if same {
				return true
			}
		}
	}
	return false
}

// hasWithin reports whether a run of at most `distance` words has all terms. The run may span columns.
func (q *InnoDBQuery) hasWithin(terms []*searchTerm, distance int) bool {
	positions, n := make([]int, len(terms)), 0 // of each term's last occurrence, from 1
	for _, text := range q.texts {
		for word := range q.splitter.Split(text) {
			n++
			w := q.find(word)
			if w == nil {
				continue
			}
			for i, t := range terms {
				if t.word == w {
					positions[i] = n
				}
			}
			if first := slices.Min(positions); first > 0 && n-first < distance {
				return true
			}
		}
	}
	return false
}
