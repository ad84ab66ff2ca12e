package geometry

import (
	"cmp"
	"math"
	"slices"
)

// IsWellFormed reports whether all coordinates are finite, lines have two points, and rings are closed and have four.
// Only a collection may be empty.
func (g *Geometry) IsWellFormed() bool {
	for i := range g.Parts {
		if p := &g.Parts[i]; !p.IsWellFormed() || g.Kind == KindPolygon && (len(p.Points) < 4 || !p.IsClosed()) {
			return false
		}
	}
	isFinite := !slices.ContainsFunc(g.Points, func(p Point) bool { return !(max(math.Abs(p.X), math.Abs(p.Y)) <= math.MaxFloat64) })
	return isFinite && (g.Kind == KindPoint || g.Kind == KindCollection || len(g.Points) > 1 || len(g.Parts) > 0)
}

// IsEmpty reports whether the geometry has no point.
func (g *Geometry) IsEmpty() bool {
	return len(g.Points) == 0 && !slices.ContainsFunc(g.Parts, func(p Geometry) bool { return !p.IsEmpty() })
}

// Transform replaces every point.
func (g *Geometry) Transform(to func(Point) Point) {
	for i, p := range g.Points {
		g.Points[i] = to(p)
	}
	for i := range g.Parts {
		g.Parts[i].Transform(to)
	}
}

// SwapAxes exchanges X and Y.
func (g *Geometry) SwapAxes() { g.Transform(func(p Point) Point { return Point{p.Y, p.X} }) }

// Envelope returns the bounding rectangle as a polygon, or as a line or point if it has no area.
func (g *Geometry) Envelope() *Geometry {
	switch b := g.MBR(); {
	case g.IsEmpty():
		return &Geometry{Kind: KindCollection}
	case b.Low == b.High:
		return &Geometry{Kind: KindPoint, Points: []Point{b.Low}}
	case b.extents() != [2]bool{true, true}:
		return &Geometry{Kind: KindLineString, Points: []Point{b.Low, b.High}}
	default:
		return b.Polygon()
	}
}

// eachSegment visits the segments of all lines and rings. A single point is a segment without length.
func (g *Geometry) eachSegment(visit func(a, b Point)) {
	if g.Kind == KindPoint {
		visit(g.Points[0], g.Points[0])
	}
	for i := 1; i < len(g.Points); i++ {
		visit(g.Points[i-1], g.Points[i])
	}
	for i := range g.Parts {
		g.Parts[i].eachSegment(visit)
	}
}

// A Location is the position of a point relative to a geometry.
type Location int

const (
	Exterior Location = iota
	Boundary
	Interior
)

// sideOf is positive if p lies to the left of the line from a to b, and zero if it is within a rounding error of it. It
// measures from the least of the points, so that two polygons agree about their common border.
func sideOf(a, b, p Point) float64 {
	const epsilon = 0x1p-52
	less := func(p, q Point) bool { return p.X < q.X || p.X == q.X && p.Y < q.Y }
	if less(p, a) && less(p, b) {
		a, b, p = p, a, b
	} else if less(b, a) {
		a, b, p = b, p, a
	}
	x, y, px, py := b.X-a.X, b.Y-a.Y, p.X-a.X, p.Y-a.Y
	if side := float64(x*py) - float64(y*px); math.Abs(side) > epsilon*max(1, math.Abs(x), math.Abs(y), math.Abs(px), math.Abs(py)) {
		return side
	}
	return 0
}

// Locate finds a point's position in the plane. The geometry must not be a KindCollection. Where the parts of an invalid
// surface overlap, the first one that reaches the point decides, as in MySQL.
func (g *Geometry) Locate(p Point) Location {
	switch g.Kind {
	case KindPolygon:
		where, _ := g.locateInPolygon(p)
		return where
	case KindMultiPolygon:
		for i := range g.Parts {
			if where := g.Parts[i].Locate(p); where != Exterior {
				return where
			}
		}
		return Exterior
	}
	switch onSegment, isEnd, _ := g.trace(p); {
	case isEnd:
		return Boundary
	case onSegment:
		return Interior
	}
	return Exterior
}

// locateInPolygon also returns the ring that has the point on its line or keeps it outside.
func (g *Geometry) locateInPolygon(p Point) (Location, *Geometry) {
	for i := range g.Parts {
		switch onSegment, _, winding := g.Parts[i].trace(p); {
		case onSegment:
			return Boundary, &g.Parts[i]
		case (winding != 0) == (i > 0): // outside the first ring, or inside a hole
			return Exterior, &g.Parts[i]
		}
	}
	return Interior, nil
}

// trace reports whether a point is on a segment, whether an odd number of segments end in it, and how often they wind around it.
func (g *Geometry) trace(p Point) (onSegment, isEnd bool, winding int) {
	g.eachSegment(func(a, b Point) {
		side := sideOf(a, b, p)
		onSegment = onSegment || side == 0 && min(a.X, b.X) <= p.X && p.X <= max(a.X, b.X) && min(a.Y, b.Y) <= p.Y && p.Y <= max(a.Y, b.Y)
		isEnd = isEnd != ((a == p) != (b == p))
		if (a.Y > p.Y) != (b.Y > p.Y) && (side == 0 && p.X < min(a.X, b.X) || side != 0 && (side > 0) == (b.Y > a.Y)) { // a ray to the right crosses the segment
			winding += cmp.Compare(b.Y, a.Y)
		}
	})
	return onSegment, isEnd, winding
}

// DistanceTo returns the shortest distance to a point in the plane. The geometry must not be a KindCollection.
func (g *Geometry) DistanceTo(p Point) float64 {
	if g.Locate(p) != Exterior {
		return 0
	}
	if g.Kind == KindPolygon {
		_, g = g.locateInPolygon(p)
	}
	least := math.Inf(1)
	g.eachSegment(func(a, b Point) {
		x, y := b.X-a.X, b.Y-a.Y
		if along := (float64((p.X-a.X)*x) + float64((p.Y-a.Y)*y)) / (float64(x*x) + float64(y*y)); along >= 1 {
			a = b
		} else if along > 0 {
			a = Point{a.X + float64(along*x), a.Y + float64(along*y)}
		}
		x, y = p.X-a.X, p.Y-a.Y
		least = min(least, float64(x*x)+float64(y*y))
	})
	return math.Sqrt(least)
}
