package jsondoc

import (
	"bytes"
	"math"
	"strconv"
)

// A cell is an array index in a path: n, last or last-n.
type cell struct {
	offset  int
	fromEnd bool
}

// in returns the position in an array of a length. It may be outside the array, on either side.
func (c cell) in(length int) int {
	if c.fromEnd {
		return length - 1 - c.offset
	}
	return c.offset
}

// parseCells parses an index or a range of indexes.
func (p *parser) parseCells() (l leg, ok bool) {
	l.kind = legCell
	if l.index, ok = p.parseCell(); !ok || p.peek() != 't' {
		return l, ok
	}
	if p.text[p.at-1] > ' ' || !p.acceptPathWord("to") || p.at == len(p.text) || p.text[p.at] > ' ' {
		return l, false
	}
	l.kind = legRange
	l.end, ok = p.parseCell()
	return l, ok && (l.index.fromEnd != l.end.fromEnd || l.index.in(0) <= l.end.in(0))
}

func (p *parser) parseCell() (c cell, ok bool) {
	p.peek()
	if c.fromEnd = p.acceptPathWord("last"); c.fromEnd {
		if p.peek(); !p.accept('-') {
			return c, true
		}
		p.peek()
	}
	start := p.at
	p.acceptDigits()
	n, err := strconv.ParseUint(string(p.text[start:p.at]), 10, 32)
	c.offset = int(min(n, math.MaxInt32))
	return c, err == nil
}

func (p *parser) acceptPathWord(word string) bool {
	found := bytes.HasPrefix(p.text[p.at:], []byte(word))
	if found {
		p.at += len(word)
	}
	return found
}
