package geo

import (
	"math"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/slab/object"
)

// An area is the region of a search: a circle, or a box whose sides are parallel to the grid.
type area struct {
	center        point
	radius        float64 // meters
	width, height float64 // for a box; radius is then 0
	isBox         bool
}

// A place is a search result.
type place struct {
	member []byte
	score  float64
	at     point
	meters float64 // from the center
}

// distance returns the distance of a point from the center. ok is false if the point is outside the area.
func (a *area) distance(p point) (meters float64, ok bool) {
	if !a.isBox {
		meters = metersBetween(a.center, p)
		return meters, meters <= a.radius
	}
	if earthRadius*math.Abs(radians(p.lat)-radians(a.center.lat)) > a.height/2 ||
		metersBetween(p, point{a.center.lon, p.lat}) > a.width/2 {
		return 0, false
	}
	return metersBetween(a.center, p), true
}

// An ellipse on the map encloses a circular area. It rejects most points outside the area without trigonometry.
type ellipse struct {
	center    point
	reach     float64 // degrees of latitude
	lonWeight float64 // at most the product of the cosines in metersBetween, for a point within reach
}

// flatDegreesMax is an angle whose arc and chord differ by less than the ellipse's margin of 0.1 %.
const flatDegreesMax = 5

func (a *area) enclosingEllipse() ellipse {
	if a.isBox {
		return ellipse{reach: math.Inf(1)}
	}
	e := ellipse{center: a.center, reach: degrees((a.radius*1.001 + 1) / earthRadius)}
	if e.reach < flatDegreesMax {
		e.lonWeight = math.Cos(radians(a.center.lat)) * math.Cos(radians(min(90, math.Abs(a.center.lat)+e.reach)))
	}
	return e
}

func (e *ellipse) excludes(p point) bool {
	lat, lon := p.lat-e.center.lat, p.lon-e.center.lon
	if math.Abs(lon) > flatDegreesMax { // perhaps across the 180th meridian
		lon = 0
	}
	return lat*lat+e.lonWeight*lon*lon > e.reach*e.reach
}

// bounds returns the area's bounding box in degrees.
func (a *area) bounds() (b box) {
	width, height := a.radius, a.radius
	if a.isBox {
		width, height = a.width/2, a.height/2
	}
	lat := degrees(height / earthRadius)
	far := a.center.lat + lat // the side that is nearer to a pole
	if a.center.lat < 0 {
		far = a.center.lat - lat
	}
	lon := degrees(width / earthRadius / math.Cos(radians(far)))
	return box{point{a.center.lon - lon, a.center.lat - lat}, point{a.center.lon + lon, a.center.lat + lat}}
}

// mapSide is half the map's side at the equator, in meters.
const mapSide = 20037726.37

// step returns how many times the map can be halved while a cell and its neighbors still cover the area.
func (a *area) step() uint {
	reach := a.radius
	if a.isBox {
		reach = math.Hypot(a.width/2, a.height/2)
	}
	if reach == 0 {
		return steps
	}
	n := -1
	for ; reach < mapSide; reach *= 2 {
		n++
	}
	switch lat := math.Abs(a.center.lat); { // cells are narrower near the poles
	case lat > 80:
		n -= 2
	case lat > 66:
		n--
	}
	return uint(max(1, min(n, steps)))
}

// The variable `around` holds the east and north offsets of the center cell and its neighbors, in Redis's order.
var around = [9][2]int{{0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}}

// appendCells appends to an empty list the cells that the area touches.
func (a *area) appendCells(list []cell) []cell {
	b, step := a.bounds(), a.step()
	middle := cellOf(a.center, step, maxLat)
	if step > 1 && (middle.beside(0, 1).box().high.lat < b.high.lat || middle.beside(0, -1).box().low.lat > b.low.lat ||
		middle.beside(1, 0).box().high.lon < b.high.lon || middle.beside(-1, 0).box().low.lon > b.low.lon) {
		step--
		middle = cellOf(a.center, step, maxLat)
	}
	sides := middle.box()
	for _, to := range around {
		if step >= 2 && (to[0] < 0 && sides.low.lon < b.low.lon || to[0] > 0 && sides.high.lon > b.high.lon ||
			to[1] < 0 && sides.low.lat < b.low.lat || to[1] > 0 && sides.high.lat > b.high.lat) {
			continue
		}
		c := middle.beside(to[0], to[1])
		if len(list) == 0 || c != list[len(list)-1] {
			list = append(list, c)
		}
	}
	return list
}

// A searchBuffer has room for the result of a typical search.
type searchBuffer struct {
	places  [512]place
	members [16 << 10]byte
}

var searchBuffers = sync.Pool{New: func() any { return new(searchBuffer) }}

// release returns the buffer to the pool after a search with n results.
func (b *searchBuffer) release(n int) {
	clear(b.places[:min(n, len(b.places))]) // they may refer to long members on the heap
	searchBuffers.Put(b)
}

// find returns up to `limit` members of a sorted set that are within the area. A limit of 0 means all. The result
// borrows the buffer.
func (a *area) find(z *object.SortedSet, limit int, buffer *searchBuffer) []place {
	list, members, outline := buffer.places[:0], buffer.members[:], a.enclosingEllipse()
	for _, c := range a.appendCells(make([]cell, 0, len(around))) {
		low, end := c.scores()
		first := z.RankOfScore(low, false)
		e := z.Range(first, z.Len()-first, false)
		for e.Next() {
			score := e.Score()
			if score >= end {
				break
			}
			at := pointOf(score)
			if outline.excludes(at) {
				continue
			}
			meters, ok := a.distance(at)
			if !ok {
				continue
			}
			member := e.Key()
			if n := len(member); n <= len(members) {
				member, members = append(members[:0:n], member...), members[n:]
			} else {
				member = slices.Clone(member)
			}
			if list = append(list, place{member, score, at, meters}); len(list) == limit {
				return list
			}
		}
	}
	return list
}
