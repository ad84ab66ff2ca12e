package geometry

import "math"

// Kind is the type of a Geometry, numbered as in WKB.
type Kind uint32

const (
	KindPoint Kind = 1 + iota
	KindLineString
	KindPolygon
	KindMultiPoint
	KindMultiLineString
	KindMultiPolygon
	KindCollection
)

var names = [...]string{"", "POINT", "LINESTRING", "POLYGON", "MULTIPOINT", "MULTILINESTRING", "MULTIPOLYGON", "GEOMETRYCOLLECTION"}

// Name returns the WKT name of the kind, in upper case.
func (k Kind) Name() string { return names[k] }

// PartKind returns the kind of a geometry's parts, or 0 if the geometry consists of points or of arbitrary geometries.
func (k Kind) PartKind() Kind {
	switch k {
	case KindPolygon:
		return KindLineString
	case KindMultiPoint, KindMultiLineString, KindMultiPolygon:
		return k - 3
	}
	return 0
}

// Point is a position in the plane.
type Point struct{ X, Y float64 }

// A Geometry consists of either points or parts. The parts of a polygon are its rings, stored as lines.
type Geometry struct {
	Kind   Kind
	Points []Point
	Parts  []Geometry
}

// Compose builds a geometry from others, as LINESTRING(point, …) does. ok is false if they are unsuitable.
func Compose(kind Kind, parts []Geometry) (g *Geometry, ok bool) {
	g = &Geometry{Kind: kind}
	for _, p := range parts {
		if kind == KindLineString {
			if p.Kind != KindPoint {
				return nil, false
			}
			g.Points = append(g.Points, p.Points[0])
			continue
		}
		if want := kind.PartKind(); want != 0 && p.Kind != want || kind == KindPolygon && !p.isRing() {
			return nil, false
		}
		g.Parts = append(g.Parts, p)
	}
	return g, len(parts) > 0
}

// Dimension returns 0 for points, 1 for lines and 2 for surfaces.
func (g *Geometry) Dimension() int {
	switch g.Kind {
	case KindPoint, KindMultiPoint:
		return 0
	case KindLineString, KindMultiLineString:
		return 1
	case KindCollection:
		most := 0
		for i := range g.Parts {
			most = max(most, g.Parts[i].Dimension())
		}
		return most
	}
	return 2
}

// IsClosed reports whether a line ends at its starting point.
func (g *Geometry) IsClosed() bool {
	if g.Kind == KindMultiLineString {
		for i := range g.Parts {
			if !g.Parts[i].IsClosed() {
				return false
			}
		}
		return true
	}
	return g.Kind == KindLineString && len(g.Points) > 0 && g.Points[0] == g.Points[len(g.Points)-1]
}

func (g *Geometry) isRing() bool { return len(g.Points) > 1 && g.IsClosed() }

// Length returns the total length of one or several lines.
func (g *Geometry) Length() (length float64) {
	for i := range g.Parts {
		length += g.Parts[i].Length()
	}
	for i := 1; i < len(g.Points); i++ {
		x, y := g.Points[i].X-g.Points[i-1].X, g.Points[i].Y-g.Points[i-1].Y
		length += math.Sqrt(float64(x*x) + float64(y*y)) // the conversions prevent a fused multiply-add
	}
	return length
}

// ringAreaAndCentroid returns the area and the centroid of a ring. The sign of the area depends on the ring's
// orientation.
func (g *Geometry) ringAreaAndCentroid(origin Point) (area float64, centre Point) {
	for i := 1; i < len(g.Points); i++ {
		a, b := g.Points[i-1], g.Points[i]
		a.X, a.Y, b.X, b.Y = a.X-origin.X, a.Y-origin.Y, b.X-origin.X, b.Y-origin.Y
		cross := float64(a.X*b.Y) - float64(b.X*a.Y) // the conversions prevent a fused multiply-add on arm64
		area += cross / 2
		centre.X += (a.X + b.X) * cross / 6
		centre.Y += (a.Y + b.Y) * cross / 6
	}
	if area != 0 {
		centre.X, centre.Y = centre.X/area, centre.Y/area
	}
	return area, centre
}

// Area returns the area of one or several surfaces, excluding their holes.
func (g *Geometry) Area() (area float64) {
	area, _ = g.areaAndCentroid(Point{})
	return area
}

// Centroid is the centre of gravity.
func (g *Geometry) Centroid() Point {
	first := g
	for len(first.Parts) > 0 {
		first = &first.Parts[0]
	}
	var origin Point // a point on the shape, because products of large coordinates lose precision when they cancel
	if len(first.Points) > 0 {
		origin = first.Points[0]
	}
	_, centre := g.areaAndCentroid(origin)
	return Point{X: centre.X + origin.X, Y: centre.Y + origin.Y}
}

func (g *Geometry) areaAndCentroid(origin Point) (area float64, centre Point) {
	for i := range g.Parts {
		var a float64
		var c Point
		if g.Kind == KindMultiPolygon {
			a, c = g.Parts[i].areaAndCentroid(origin)
		} else {
			if a, c = g.Parts[i].ringAreaAndCentroid(origin); a < 0 {
				a = -a
			}
			if i > 0 {
				a = -a
			}
		}
		area += a
		centre.X += float64(a * c.X)
		centre.Y += float64(a * c.Y)
	}
	if area != 0 {
		centre.X, centre.Y = centre.X/area, centre.Y/area
	}
	return area, centre
}
