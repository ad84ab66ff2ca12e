package geometry

import (
	"bytes"
	"strconv"
	"strings"
	"testing"
)

func appendNumber(dst []byte, x float64) []byte { return strconv.AppendFloat(dst, x, 'g', -1, 64) }

// FuzzGeometry reads its input as WKT in both dialects, and as WKB. Each geometry must survive a round trip, and every
// measure must accept it.
func FuzzGeometry(f *testing.F) {
	for _, text := range []string{
		"POINT(1 -2.5e3)", "LineString(0 0, 1 1, 2 0)", "MULTIPOINT(1 1, (2 2))", "MULTILINESTRING((0 0,1 1),(2 2,3 3))",
		"MULTIPOLYGON(((0 0,4 0,4 4,0 0),(1 1,2 1,2 2,1 1)))", "GEOMETRYCOLLECTION(POLYGON((0 0,1 0,1 1,0 0)),GEOMCOLLECTION EMPTY)",
	} {
		g, ok := ParseStandardWKT(text)
		if !ok {
			f.Fatalf("%s is refused", text)
		}
		f.Add([]byte(text))
		f.Add(g.AppendWKB(nil))
	}
	f.Add([]byte(strings.Repeat("GEOMETRYCOLLECTION(", depthMax) + "MULTIPOINT(1 1)" + strings.Repeat(")", depthMax)))
	f.Fuzz(func(t *testing.T, data []byte) {
		for isStandard, parse := range map[bool]func(string) (*Geometry, bool){false: ParseWKT, true: ParseStandardWKT} {
			if g, ok := parse(string(data)); ok {
				text := g.AppendWKT(nil, isStandard, appendNumber)
				if again, ok := parse(string(text)); !ok || !bytes.Equal(again.AppendWKB(nil), g.AppendWKB(nil)) {
					t.Fatalf("%s does not read back", text)
				}
				checkGeometry(t, g)
			}
		}
		if g, ok := ReadWKB(data); ok {
			checkGeometry(t, g)
		}
	})
}

func checkGeometry(t *testing.T, g *Geometry) {
	const srid = 4326
	stored := g.Append(nil, srid)
	if again, n, ok := Decode(stored); !ok || n != srid || !bytes.Equal(again.Append(nil, srid), stored) {
		t.Fatalf("%x does not read back", stored)
	}
	g.AppendWKT(nil, false, appendNumber)
	g.MBR().Polygon()
	g.Dimension()
	g.Length()
	if g.IsWellFormed() && !g.IsEmpty() {
		g.Envelope()
		g.EarthLength()
		g.Locate(Point{1, 1})
		g.DistanceTo(Point{1, 1})
	}
}
