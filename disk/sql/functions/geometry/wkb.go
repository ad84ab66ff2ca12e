package geometry

import (
	"encoding/binary"
	"math"
)

const (
	littleEndian = 1
	headBytes    = 5 // byte order and kind
	pointBytes   = 16
	depthMax     = 64 // maximum nesting of collections
)

// Decode decodes a column value, which is an SRID followed by WKB.
func Decode(value []byte) (g *Geometry, srid uint32, ok bool) {
	if len(value) < 4+headBytes {
		return nil, 0, false
	}
	g, rest, ok := readWKB(value[4:], 0)
	return g, binary.LittleEndian.Uint32(value), ok && len(rest) == 0
}

// ReadWKB decodes WKB in either byte order.
func ReadWKB(b []byte) (g *Geometry, ok bool) {
	g, _, ok = readWKB(b, 0)
	return g, ok
}

func readWKB(b []byte, depth int) (g *Geometry, rest []byte, ok bool) {
	if len(b) < headBytes || depth > depthMax {
		return nil, nil, false
	}
	var order binary.ByteOrder = binary.BigEndian
	if b[0] == littleEndian {
		order = binary.LittleEndian
	}
	g = &Geometry{Kind: Kind(order.Uint32(b[1:]))}
	b = b[headBytes:]
	if g.Kind < KindPoint || g.Kind > KindCollection {
		return nil, nil, false
	}
	if g.Kind == KindPoint {
		g.Points, rest, ok = readPoints(b, 1, order)
		return g, rest, ok
	}
	if len(b) < 4 {
		return nil, nil, false
	}
	n := int(order.Uint32(b))
	b = b[4:]
	if g.Kind == KindLineString {
		g.Points, rest, ok = readPoints(b, n, order)
		return g, rest, ok && n > 0
	}
	for range n {
		part := &Geometry{Kind: KindLineString}
		if g.Kind == KindPolygon {
			if len(b) < 4 {
				return nil, nil, false
			}
			part.Points, b, ok = readPoints(b[4:], int(order.Uint32(b)), order)
		} else {
			part, b, ok = readWKB(b, depth+1)
		}
		if !ok || g.Kind.PartKind() != 0 && part.Kind != g.Kind.PartKind() {
			return nil, nil, false
		}
		g.Parts = append(g.Parts, *part)
	}
	return g, b, true
}

func readPoints(b []byte, n int, order binary.ByteOrder) (points []Point, rest []byte, ok bool) {
	if n < 0 || n > len(b)/pointBytes {
		return nil, nil, false
	}
	points = make([]Point, n)
	for i := range points {
		points[i] = Point{math.Float64frombits(order.Uint64(b)), math.Float64frombits(order.Uint64(b[8:]))}
		b = b[pointBytes:]
	}
	return points, b, true
}

// Append appends the geometry as a column value: the SRID followed by WKB.
func (g *Geometry) Append(dst []byte, srid uint32) []byte {
	return g.AppendWKB(binary.LittleEndian.AppendUint32(dst, srid))
}

// AppendWKB appends the geometry as WKB, without an SRID.
func (g *Geometry) AppendWKB(dst []byte) []byte {
	dst = binary.LittleEndian.AppendUint32(append(dst, littleEndian), uint32(g.Kind))
	switch g.Kind {
	case KindPoint:
		return appendPoints(dst, g.Points)
	case KindLineString:
		return appendPoints(binary.LittleEndian.AppendUint32(dst, uint32(len(g.Points))), g.Points)
	}
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(g.Parts)))
	for i := range g.Parts {
		if g.Kind == KindPolygon {
			points := g.Parts[i].Points
			dst = appendPoints(binary.LittleEndian.AppendUint32(dst, uint32(len(points))), points)
		} else {
			dst = g.Parts[i].AppendWKB(dst)
		}
	}
	return dst
}

func appendPoints(dst []byte, points []Point) []byte {
	for _, p := range points {
		dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(p.X))
		dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(p.Y))
	}
	return dst
}
