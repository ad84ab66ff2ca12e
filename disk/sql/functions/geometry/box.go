package geometry

import "math"

// MBR is the minimum bounding rectangle of a geometry.
type MBR struct{ Low, High Point }

// MBR returns the minimum bounding rectangle.
func (g *Geometry) MBR() MBR {
	b := MBR{Point{math.MaxFloat64, math.MaxFloat64}, Point{-math.MaxFloat64, -math.MaxFloat64}}
	b.extend(g)
	return b
}

func (b *MBR) extend(g *Geometry) {
	for _, p := range g.Points {
		b.Low.X, b.Low.Y = min(b.Low.X, p.X), min(b.Low.Y, p.Y)
		b.High.X, b.High.Y = max(b.High.X, p.X), max(b.High.Y, p.Y)
	}
	for i := range g.Parts {
		b.extend(&g.Parts[i])
	}
}

// Polygon returns the rectangle as a polygon.
func (b MBR) Polygon() *Geometry {
	l, h := b.Low, b.High
	ring := Geometry{Kind: KindLineString, Points: []Point{l, {h.X, l.Y}, h, {l.X, h.Y}, l}}
	return &Geometry{Kind: KindPolygon, Parts: []Geometry{ring}}
}

// Intersects reports whether two rectangles have a point in common.
func (b MBR) Intersects(c MBR) bool {
	return b.Low.X <= c.High.X && c.Low.X <= b.High.X && b.Low.Y <= c.High.Y && c.Low.Y <= b.High.Y
}

// Within reports whether c contains b.
func (b MBR) Within(c MBR) bool {
	return c.Low.X <= b.Low.X && c.Low.Y <= b.Low.Y && b.High.X <= c.High.X && b.High.Y <= c.High.Y
}

// Touches reports whether two rectangles meet only at their edges.
func (b MBR) Touches(c MBR) bool {
	return b.Intersects(c) && (b.Low.X == c.High.X || c.Low.X == b.High.X || b.Low.Y == c.High.Y || c.Low.Y == b.High.Y)
}

// Overlaps reports whether two rectangles share an area, or two lines share a segment, and neither contains the other.
func (b MBR) Overlaps(c MBR) bool {
	common := MBR{Point{max(b.Low.X, c.Low.X), max(b.Low.Y, c.Low.Y)}, Point{min(b.High.X, c.High.X), min(b.High.Y, c.High.Y)}}
	return b.Intersects(c) && common != b && common != c && common.extents() == b.extents() && common.extents() == c.extents()
}

// extents reports whether the rectangle has a width and a height.
func (b MBR) extents() [2]bool { return [2]bool{b.Low.X < b.High.X, b.Low.Y < b.High.Y} }

// SharesInterior reports whether the interiors of two rectangles meet. Either may be a line or a point.
func (b MBR) SharesInterior(c MBR) bool {
	meet := func(low, high, from, to float64) bool { return low < to && from < high || low == from && high == to }
	return meet(b.Low.X, b.High.X, c.Low.X, c.High.X) && meet(b.Low.Y, b.High.Y, c.Low.Y, c.High.Y)
}
