package geo

import "math"

// A point is a location in degrees.
type point struct{ lon, lat float64 }

const (
	earthRadius = 6372797.560856 // meters
	maxLat      = 85.05112878    // the edge of the square map; points closer to a pole have no cell
	maxLon      = 180
	steps       = 26 // how many times each axis is halved
)

// valid reports whether a point is on the map.
func (p point) valid() bool {
	return p.lon >= -maxLon && p.lon <= maxLon && p.lat >= -maxLat && p.lat <= maxLat
}

// A cell is one square of a grid on the map. Its field `step` is the number of times that each axis was halved to form
// the grid.
type cell struct {
	bits uint64
	step uint
}

// The function `spread` moves bit i of v to bit 2i.
func spread(v uint32) uint64 {
	x := uint64(v)
	x = (x | x<<16) & 0x0000FFFF0000FFFF
	x = (x | x<<8) & 0x00FF00FF00FF00FF
	x = (x | x<<4) & 0x0F0F0F0F0F0F0F0F
	x = (x | x<<2) & 0x3333333333333333
	return (x | x<<1) & 0x5555555555555555
}

// gather undoes spread.
func gather(x uint64) uint32 {
	x &= 0x5555555555555555
	x = (x | x>>1) & 0x3333333333333333
	x = (x | x>>2) & 0x0F0F0F0F0F0F0F0F
	x = (x | x>>4) & 0x00FF00FF00FF00FF
	x = (x | x>>8) & 0x0000FFFF0000FFFF
	return uint32(x | x>>16)
}

// cellOf returns the cell of a point, on a map that ends at the latitude endLat.
func cellOf(p point, step uint, endLat float64) cell {
	side := float64(uint64(1) << step)
	lat, lon := (p.lat+endLat)/(2*endLat)*side, (p.lon+maxLon)/(2*maxLon)*side
	return cell{spread(uint32(lat)) | spread(uint32(lon))<<1, step}
}

// A box is a rectangle on the map, given by two corners.
type box struct{ low, high point }

func (c cell) box() box {
	side := float64(uint64(1) << c.step)
	lat, lon := float64(gather(c.bits)), float64(gather(c.bits>>1))
	return box{ // the conversions prevent a fused multiply-add on arm64
		low:  point{-maxLon + float64(lon/side*(2*maxLon)), -maxLat + float64(lat/side*(2*maxLat))},
		high: point{-maxLon + float64((lon+1)/side*(2*maxLon)), -maxLat + float64((lat+1)/side*(2*maxLat))},
	}
}

// pointOf returns the center of the cell that a score encodes.
func pointOf(score float64) point {
	b := cell{uint64(score), steps}.box()
	return point{
		lon: max(-maxLon, min(maxLon, (b.low.lon+b.high.lon)/2)),
		lat: max(-maxLat, min(maxLat, (b.low.lat+b.high.lat)/2)),
	}
}

// The method `beside` returns the cell at the given offsets to the east and north, wrapping around the map's edges.
func (c cell) beside(east, north int) cell {
	return cell{spread(move(gather(c.bits), north, c.step)) | spread(move(gather(c.bits>>1), east, c.step))<<1, c.step}
}

// move adds an offset to a coordinate, with wraparound. If the offset is 0, the coordinate is unchanged even if it lies
// beyond the edge, which is the case for the 180th meridian.
func move(at uint32, by int, step uint) uint32 {
	if by == 0 {
		return at
	}
	return (at + uint32(by)) & (1<<step - 1)
}

// scores returns the half-open range of the scores in a cell.
func (c cell) scores() (first, end float64) {
	shift := 2 * (steps - c.step)
	return float64(c.bits << shift), float64((c.bits + 1) << shift)
}

func radians(degrees float64) float64 { return float64(degrees * (math.Pi / 180)) }
func degrees(radians float64) float64 { return radians / (math.Pi / 180) }

// metersBetween returns the great-circle distance between two points.
func metersBetween(a, b point) float64 {
	u := math.Sin((radians(b.lat) - radians(a.lat)) / 2)
	v := math.Sin((radians(b.lon) - radians(a.lon)) / 2)
	return 2 * earthRadius * asin(math.Sqrt(u*u+math.Cos(radians(a.lat))*math.Cos(radians(b.lat))*v*v))
}

// asin is math.Asin, but correctly rounded for distances up to about 200 km, because STOREDIST shows the last digit.
func asin(x float64) float64 {
	if x > 1.0/64 {
		return math.Asin(x)
	}
	xx := x * x
	return x + x*xx*(1.0/6+xx*(3.0/40+xx*(15.0/336+xx*(105.0/3456+xx*(945.0/42240)))))
}
