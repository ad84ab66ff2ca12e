package geometry

import "math"

// The ellipsoid of WGS 84. On it, X is the longitude and Y the latitude, in degrees.
const (
	equatorRadiusMeters = 6378137.0
	flattening          = 1 / 298.257223563
	MeanRadiusMeters    = equatorRadiusMeters * (1 - flattening/3)
	radian              = math.Pi / 180
)

// Angle returns the distance on a sphere of radius 1, by the haversine formula. The conversions prevent a fused
// multiply-add on arm64, which would put a point at a distance from itself.
func Angle(a, b Point) float64 {
	north, east := math.Sin((float64(b.Y*radian)-float64(a.Y*radian))/2), math.Sin((float64(b.X*radian)-float64(a.X*radian))/2)
	return 2 * math.Asin(math.Sqrt(min(north*north+math.Cos(a.Y*radian)*math.Cos(b.Y*radian)*(east*east), 1)))
}

// EarthDistance returns the distance in meters on the ellipsoid. Like MySQL, it uses Andoyer's approximation.
func EarthDistance(a, b Point) float64 {
	d, p, q := Angle(a, b), math.Sin(a.Y*radian), math.Sin(b.Y*radian)
	sin, cos := math.Sincos(d / 2)
	if sin == 0 {
		return 0
	}
	near, far := (p-q)/sin, (p+q)/cos
	return equatorRadiusMeters * (d - flattening/8*((d+3*math.Sin(d))*near*near+(d-3*math.Sin(d))*far*far))
}

// EarthLength is Length on the ellipsoid.
func (g *Geometry) EarthLength() (meters float64) {
	g.eachSegment(func(a, b Point) { meters += EarthDistance(a, b) })
	return meters
}
