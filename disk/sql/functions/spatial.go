package functions

import (
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/geometry"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// spatialFunctions lists the GIS functions. Constructors and relations have several names each.
var spatialFunctions = append(append([]builtin{
	{"astext", 1, 1, prepareWKT, asWKT, 0},
	{"aswkt", 1, 1, prepareWKT, asWKT, 0},
	{"asbinary", 1, 1, prepareWKB, asWKB, 0},
	{"aswkb", 1, 1, prepareWKB, asWKB, 0},
	{"geometrytype", 1, 1, prepareGeometryType, func(c *Call, ctx *eval.Context) values.Value {
		g, _ := c.evalGeometry(ctx, 0)
		if g == nil {
			return values.Value{}
		}
		return c.asciiResult(ctx, g.Kind.Name())
	}, 0},
	{"srid", 1, 1, returnsNullableInt(10), func(c *Call, ctx *eval.Context) values.Value {
		g, srid := c.evalGeometry(ctx, 0)
		if g == nil {
			return values.Value{}
		}
		return values.OfInt(int64(srid))
	}, 0},
	{"dimension", 1, 1, returnsNullableInt(10), geometryInt(func(g *geometry.Geometry) int { return g.Dimension() }), 0},
	{"numgeometries", 1, 1, returnsNullableInt(10), geometryInt(func(g *geometry.Geometry) int { return countParts(g, geometry.KindMultiPoint, geometry.KindCollection) }), 0},
	{"numinteriorrings", 1, 1, returnsNullableInt(10), geometryInt(func(g *geometry.Geometry) int { return countParts(g, geometry.KindPolygon, geometry.KindPolygon) - 1 }), 0},
	{"numpoints", 1, 1, returnsNullableInt(10), geometryInt(func(g *geometry.Geometry) int {
		if g.Kind != geometry.KindLineString {
			return -1
		}
		return len(g.Points)
	}), 0},
	{"isempty", 1, 1, returnsNullableInt(21), geometryInt(func(*geometry.Geometry) int { return 0 }), 0},
	{"issimple", 1, 1, returnsNullableInt(21), geometryInt(func(*geometry.Geometry) int { return 0 }), 0},
	{"isclosed", 1, 1, returnsNullableInt(21), geometryInt(func(g *geometry.Geometry) int {
		if g.Kind != geometry.KindLineString && g.Kind != geometry.KindMultiLineString {
			return -1
		}
		if g.IsClosed() {
			return 1
		}
		return 0
	}), 0},
	{"x", 1, 1, returnsNullableDouble, geometryDouble(geometry.KindPoint, geometry.KindPoint, func(g *geometry.Geometry) float64 { return g.Points[0].X }), 0},
	{"y", 1, 1, returnsNullableDouble, geometryDouble(geometry.KindPoint, geometry.KindPoint, func(g *geometry.Geometry) float64 { return g.Points[0].Y }), 0},
	{"glength", 1, 1, returnsNullableDouble, geometryDouble(geometry.KindLineString, geometry.KindMultiLineString, (*geometry.Geometry).Length), 0},
	{"area", 1, 1, returnsNullableDouble, geometryDouble(geometry.KindPolygon, geometry.KindMultiPolygon, (*geometry.Geometry).Area), 0},
	{"envelope", 1, 1, prepareGeometry, geometryAccessor(func(g *geometry.Geometry, _ int64) *geometry.Geometry { return g.MBR().Polygon() }), 0},
	{"centroid", 1, 1, prepareGeometry, geometryAccessor(centroid), 0},
	{"startpoint", 1, 1, prepareGeometry, geometryAccessor(func(g *geometry.Geometry, _ int64) *geometry.Geometry { return pointOf(g, 1) }), 0},
	{"endpoint", 1, 1, prepareGeometry, geometryAccessor(func(g *geometry.Geometry, _ int64) *geometry.Geometry { return pointOf(g, int64(len(g.Points))) }), 0},
	{"pointn", 2, 2, prepareGeometry, geometryAccessor(pointOf), 0},
	{"exteriorring", 1, 1, prepareGeometry, geometryAccessor(func(g *geometry.Geometry, _ int64) *geometry.Geometry {
		return partOf(g, geometry.KindPolygon, geometry.KindPolygon, 0)
	}), 0},
	{"interiorringn", 2, 2, prepareGeometry, geometryAccessor(func(g *geometry.Geometry, n int64) *geometry.Geometry {
		if n < 1 {
			return nil
		}
		return partOf(g, geometry.KindPolygon, geometry.KindPolygon, n)
	}), 0},
	{"geometryn", 2, 2, prepareGeometry, geometryAccessor(func(g *geometry.Geometry, n int64) *geometry.Geometry {
		return partOf(g, geometry.KindMultiPoint, geometry.KindCollection, n-1)
	}), 0},
	{"point", 2, 2, prepareGeometry, makePoint, 0},
	{"linestring", 1, variadic, prepareGeometry, geometryConstructor(geometry.KindLineString), 0},
	{"polygon", 1, variadic, prepareGeometry, geometryConstructor(geometry.KindPolygon), 0},
	{"multipoint", 1, variadic, prepareGeometry, geometryConstructor(geometry.KindMultiPoint), 0},
	{"multilinestring", 1, variadic, prepareGeometry, geometryConstructor(geometry.KindMultiLineString), 0},
	{"multipolygon", 1, variadic, prepareGeometry, geometryConstructor(geometry.KindMultiPolygon), 0},
	{"geometrycollection", 0, variadic, prepareGeometry, geometryConstructor(geometry.KindCollection), 0},
}, geometryReaders()...), geometryRelations()...)

// geometryReaders returns GEOMFROMTEXT, GEOMFROMWKB, and their synonyms for each kind of geometry.
func geometryReaders() (list []builtin) {
	const kinds = "geom geometry point line linestring poly polygon mpoint multipoint mline multilinestring mpoly multipolygon geomcoll geometrycollection"
	for _, kind := range strings.Fields(kinds) {
		list = append(list, builtin{kind + "fromtext", 1, 2, prepareGeometry, fromWKT, 0}, builtin{kind + "fromwkb", 1, 2, prepareGeometry, fromWKB, 0})
	}
	return list
}

func geometryRelations() (list []builtin) {
	add := func(names string, holds func(a, b geometry.MBR) bool) {
		for _, name := range strings.Fields(names) {
			list = append(list, builtin{name, 2, 2, prepareRelation, spatialRelation(holds), 0})
		}
	}
	add("contains mbrcontains", func(a, b geometry.MBR) bool { return b.Within(a) })
	add("within mbrwithin", geometry.MBR.Within)
	add("equals mbrequal", func(a, b geometry.MBR) bool { return a == b })
	add("disjoint mbrdisjoint", func(a, b geometry.MBR) bool { return !a.Intersects(b) })
	add("intersects mbrintersects", geometry.MBR.Intersects)
	add("crosses", func(geometry.MBR, geometry.MBR) bool { return false }) // always false in 5.5
	add("touches mbrtouches", geometry.MBR.Touches)
	add("overlaps mbroverlaps", geometry.MBR.Overlaps)
	return list
}

func prepareGeometry(c *Call, _ *eval.Session) error {
	c.typ = values.Type{Column: disk.TypeGeometry, Length: 1<<32 - 1, Nullable: true, Collation: collation.Binary, Coercibility: values.CoercibilityCoercible, LengthInBytes: true}
	return nil
}

func prepareWKT(c *Call, s *eval.Session) error {
	c.setStringTypeBytes(eval.BlobLength, connectionDerivation(s))
	c.typ.Nullable = true
	return nil
}

func prepareWKB(c *Call, s *eval.Session) error {
	err := prepareGeometry(c, s)
	c.typ.Column = disk.TypeBlob
	return err
}

func prepareGeometryType(c *Call, s *eval.Session) error {
	c.setStringType(20, connectionDerivation(s))
	c.typ.Nullable = true
	return nil
}

// geometryExpansion is how much larger a parsed geometry can be than its binary form. The text form can be as small as
// a third of the binary form.
const geometryExpansion = 8

// evalGeometry evaluates an argument as a geometry, and returns nil if it is not one.
func (c *Call) evalGeometry(ctx *eval.Context, i int) (*geometry.Geometry, uint32) {
	if c.flags&flagLater != 0 { // see renamedAccessors
		if s, ok := c.evalShape(ctx, i); ok {
			return s.Geometry, s.srid
		}
		return nil, 0
	}
	text, _ := c.evalString(ctx, i)
	return readGeometry(ctx, text)
}

func readGeometry(ctx *eval.Context, text []byte) (*geometry.Geometry, uint32) {
	if len(text) > largeResult && !ctx.Reserve(geometryExpansion*len(text), "a geometry") {
		return nil, 0
	}
	g, srid, ok := geometry.Decode(text)
	if !ok {
		return nil, 0
	}
	return g, srid
}

func geometryValue(g *geometry.Geometry, srid uint32) values.Value {
	if g == nil {
		return values.Value{}
	}
	return values.OfString(g.Append(nil, srid))
}

func (c *Call) evalSRID(ctx *eval.Context) uint32 {
	if len(c.Args) < 2 {
		return 0
	}
	n, _ := ctx.EvalInt(c.Args[1])
	return uint32(n)
}

func fromWKT(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalASCII(ctx, 0)
	if !ok || len(text) > largeResult && !ctx.Reserve(3*geometryExpansion*len(text), "a geometry") {
		return values.Value{}
	}
	g, ok := geometry.ParseWKT(string(text))
	if !ok {
		return values.Value{}
	}
	return geometryValue(g, c.evalSRID(ctx))
}

func fromWKB(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	if c.argType(0).Column == disk.TypeGeometry {
		return values.OfString(text)
	}
	g, ok := geometry.ReadWKB(text)
	if !ok {
		return values.Value{}
	}
	return geometryValue(g, c.evalSRID(ctx))
}

func asWKT(c *Call, ctx *eval.Context) values.Value {
	g, _ := c.evalGeometry(ctx, 0)
	if g == nil {
		return values.Value{}
	}
	return c.wktResult(ctx, g, false)
}

func (c *Call) wktResult(ctx *eval.Context, g *geometry.Geometry, isStandard bool) values.Value {
	text := g.AppendWKT(nil, isStandard, func(dst []byte, x float64) []byte { return values.AppendDouble(dst, x, values.NotFixedDecimals) })
	return values.OfString(c.fromASCII(ctx, text))
}

func asWKB(c *Call, ctx *eval.Context) values.Value {
	g, _ := c.evalGeometry(ctx, 0)
	if g == nil {
		return values.Value{}
	}
	return values.OfString(g.AppendWKB(nil))
}

// geometryInt returns a function that computes an integer property of a geometry. A negative result means NULL.
func geometryInt(of func(*geometry.Geometry) int) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		g, _ := c.evalGeometry(ctx, 0)
		if g == nil {
			return values.Value{}
		}
		n := of(g)
		if n < 0 {
			return values.Value{}
		}
		return values.OfInt(int64(n))
	}
}

// countParts returns the number of parts of a geometry, or -1 if its kind is outside the given range.
func countParts(g *geometry.Geometry, low, high geometry.Kind) int {
	if g.Kind < low || g.Kind > high {
		return -1
	}
	return len(g.Parts)
}

func partOf(g *geometry.Geometry, low, high geometry.Kind, n int64) *geometry.Geometry {
	if n < 0 || n >= int64(countParts(g, low, high)) {
		return nil
	}
	return &g.Parts[n]
}

func pointOf(g *geometry.Geometry, n int64) *geometry.Geometry {
	if g.Kind != geometry.KindLineString || n < 1 || n > int64(len(g.Points)) {
		return nil
	}
	return &geometry.Geometry{Kind: geometry.KindPoint, Points: g.Points[n-1 : n]}
}

func centroid(g *geometry.Geometry, _ int64) *geometry.Geometry {
	if g.Kind != geometry.KindPolygon && g.Kind != geometry.KindMultiPolygon {
		return nil
	}
	return &geometry.Geometry{Kind: geometry.KindPoint, Points: []geometry.Point{g.Centroid()}}
}

// geometryDouble returns a function that computes a numeric property for two kinds of geometry.
func geometryDouble(low, high geometry.Kind, of func(*geometry.Geometry) float64) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		g, _ := c.evalGeometry(ctx, 0)
		if g == nil || g.Kind != low && g.Kind != high {
			return values.Value{}
		}
		return values.OfDouble(of(g))
	}
}

// geometryAccessor returns a function that derives one geometry from another. n is the SQL function's second argument.
func geometryAccessor(of func(g *geometry.Geometry, n int64) *geometry.Geometry) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		g, srid := c.evalGeometry(ctx, 0)
		n := int64(0)
		if len(c.Args) > 1 {
			n, _ = ctx.EvalInt(c.Args[1])
		}
		if g == nil {
			return values.Value{}
		}
		return geometryValue(of(g, n), srid)
	}
}

func makePoint(c *Call, ctx *eval.Context) values.Value {
	x, ok := ctx.EvalDouble(c.Args[0])
	y, also := ctx.EvalDouble(c.Args[1])
	if !ok || !also {
		return values.Value{}
	}
	return geometryValue(&geometry.Geometry{Kind: geometry.KindPoint, Points: []geometry.Point{{X: x, Y: y}}}, 0)
}

func geometryConstructor(kind geometry.Kind) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		list, size := make([]geometry.Geometry, len(c.Args)), 0
		isStandard := ctx.Session.Personality.HasStandardGeometry()
		for i := range c.Args {
			text, _ := c.evalString(ctx, i)
			if size += len(text); size > resultMax(ctx) && !c.fitsPacket(ctx, size) {
				return values.Value{}
			}
			g, _ := readGeometry(ctx, text)
			if g == nil {
				return values.Value{}
			}
			list[i] = *g
		}
		g, ok := geometry.Compose(kind, list)
		if isStandard && !require(ctx, g != nil && g.IsWellFormed(), errno.GISInvalidData, c.name) {
			return values.Value{}
		} else if !isStandard && !ok {
			ctx.Fail(errno.New(errno.CantCreateGeometryObject))
			return values.Value{}
		}
		return geometryValue(g, 0)
	}
}

func spatialRelation(holds func(a, b geometry.MBR) bool) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		a, _ := c.evalGeometry(ctx, 0)
		b, _ := c.evalGeometry(ctx, 1)
		if a == nil || b == nil {
			return values.Value{}
		}
		return values.OfBool(holds(a.MBR(), b.MBR()))
	}
}
