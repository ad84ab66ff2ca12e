package geometry

import (
	"strconv"
	"strings"
)

// ParseWKT parses WKT such as POINT(1 2). ok is false if it is invalid.
func ParseWKT(text string) (g *Geometry, ok bool) { return (&wktParser{rest: text}).parse() }

// ParseStandardWKT is ParseWKT, but also accepts empty collections and the name GEOMCOLLECTION.
func ParseStandardWKT(text string) (g *Geometry, ok bool) {
	return (&wktParser{rest: strings.ToUpper(text), isStandard: true}).parse()
}

func (r *wktParser) parse() (g *Geometry, ok bool) {
	g, ok = r.parseGeometry(0)
	return g, ok && r.peek() == 0
}

type wktParser struct {
	rest       string
	isStandard bool
}

// peek returns the next character that is not white space, or 0 at the end.
func (r *wktParser) peek() byte {
	r.rest = strings.TrimLeft(r.rest, " \t\r\n")
	if r.rest == "" {
		return 0
	}
	return r.rest[0]
}

func (r *wktParser) accept(c byte) bool {
	if r.peek() != c {
		return false
	}
	r.rest = r.rest[1:]
	return true
}

func (r *wktParser) parseGeometry(depth int) (*Geometry, bool) {
	r.peek()
	end := 0
	for end < len(r.rest) && (r.rest[end]|0x20 >= 'a' && r.rest[end]|0x20 <= 'z') {
		end++
	}
	name := strings.ToUpper(r.rest[:end])
	r.rest = r.rest[end:]
	if r.isStandard && (name == "GEOMCOLLECTION" || name == names[KindCollection]) {
		if name = names[KindCollection]; r.acceptEmpty() {
			return &Geometry{Kind: KindCollection}, depth <= depthMax
		}
	}
	for kind := KindPoint; kind <= KindCollection; kind++ {
		if names[kind] == name && depth <= depthMax {
			return r.parseBody(kind, depth)
		}
	}
	return nil, false
}

func (r *wktParser) acceptEmpty() (found bool) {
	r.peek()
	before := r.rest
	if r.accept('(') && r.accept(')') {
		return true
	}
	r.rest, found = strings.CutPrefix(before, "EMPTY")
	return found
}

// parseList parses a comma-separated list in parentheses.
func (r *wktParser) parseList(item func() bool) bool {
	if !r.accept('(') {
		return false
	}
	for {
		if !item() {
			return false
		}
		if !r.accept(',') {
			return r.accept(')')
		}
	}
}

func (r *wktParser) parseBody(kind Kind, depth int) (*Geometry, bool) {
	g := &Geometry{Kind: kind}
	points := func() bool {
		x, ok := r.parseNumber()
		y, also := r.parseNumber()
		g.Points = append(g.Points, Point{x, y})
		return ok && also
	}
	switch kind {
	case KindPoint:
		return g, r.parseList(points) && len(g.Points) == 1
	case KindLineString:
		return g, r.parseList(points)
	}
	if kind != KindPolygon && depth == depthMax { // as in WKB, where only a ring is not a geometry of its own
		return nil, false
	}
	ok := r.parseList(func() bool {
		var part *Geometry
		ok := false
		switch {
		case kind == KindCollection:
			part, ok = r.parseGeometry(depth + 1)
		case kind == KindMultiPoint && r.peek() != '(':
			x, has := r.parseNumber()
			y, also := r.parseNumber()
			part, ok = &Geometry{Kind: KindPoint, Points: []Point{{x, y}}}, has && also
		default:
			part, ok = r.parseBody(kind.PartKind(), depth+1)
		}
		if ok {
			g.Parts = append(g.Parts, *part)
			ok = kind != KindPolygon || part.isRing()
		}
		return ok
	})
	return g, ok
}

func (r *wktParser) parseNumber() (float64, bool) {
	r.peek()
	end := 0
	for end < len(r.rest) && strings.IndexByte("0123456789+-.eE", r.rest[end]) >= 0 {
		end++
	}
	x, err := strconv.ParseFloat(r.rest[:end], 64)
	r.rest = r.rest[end:]
	return x, err == nil
}

// AppendWKT appends the geometry as WKT. The callback `number` formats a coordinate. The standard form has
// parentheses around each point of a MULTIPOINT.
func (g *Geometry) AppendWKT(dst []byte, isStandard bool, number func(dst []byte, x float64) []byte) []byte {
	return g.appendBody(append(dst, names[g.Kind]...), isStandard, number)
}

func (g *Geometry) appendBody(dst []byte, isStandard bool, number func(dst []byte, x float64) []byte) []byte {
	if isStandard && len(g.Points)+len(g.Parts) == 0 {
		return append(dst, " EMPTY"...)
	}
	dst = append(dst, '(')
	for i, p := range g.Points {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = number(append(number(dst, p.X), ' '), p.Y)
	}
	for i := range g.Parts {
		if i > 0 {
			dst = append(dst, ',')
		}
		switch part := &g.Parts[i]; {
		case g.Kind == KindCollection:
			dst = part.AppendWKT(dst, isStandard, number)
		case g.Kind == KindMultiPoint && !isStandard:
			dst = number(append(number(dst, part.Points[0].X), ' '), part.Points[0].Y)
		default:
			dst = part.appendBody(dst, isStandard, number)
		}
	}
	return append(dst, ')')
}
