package functions

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/geometry"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// spatialMeasures lists the standard functions that measure and relate shapes. One of two shapes must be a point, and on
// the ellipsoid there are only lengths and the distances of points. All other cases are refused.
var spatialMeasures = []builtin{
	{"st_length", 1, 2, returnsNullableDouble, ofShape(shapeLength), flagLater},
	{"st_area", 1, 1, returnsNullableDouble, ofShape(shapeArea), flagLater},
	{"st_centroid", 1, 1, prepareGeometry, ofShape(shapeCentroid), flagLater},
	{"st_envelope", 1, 1, prepareGeometry, ofShape(shapeEnvelope), flagLater},
	{"st_distance", 2, 3, returnsNullableDouble, ofShapes(shapeDistance), flagLater},
	{"st_distance_sphere", 2, 3, returnsNullableDouble, ofShapes(distanceOnSphere), flagLater},
	{"st_contains", 2, 2, prepareRelation, ofShapes(relateToPoint), flagLater},
	{"st_within", 2, 2, prepareRelation, ofShapes(relateToPoint), flagLater},
	{"st_intersects", 2, 2, prepareRelation, ofShapes(relateToPoint), flagLater},
	{"st_disjoint", 2, 2, prepareRelation, ofShapes(relateToPoint), flagLater},
	{"mbrcovers", 2, 2, prepareRelation, ofShapes(relateRectangles), flagLater},
	{"mbrcoveredby", 2, 2, prepareRelation, ofShapes(relateRectangles), flagLater},
	{"mbrequals", 2, 2, prepareRelation, ofShapes(relateRectangles), flagLater},
}

var rectangleRelations = map[string]func(a, b geometry.MBR) bool{
	"mbrcontains":   func(a, b geometry.MBR) bool { return b.Within(a) && a.SharesInterior(b) },
	"mbrwithin":     func(a, b geometry.MBR) bool { return a.Within(b) && a.SharesInterior(b) },
	"mbrtouches":    func(a, b geometry.MBR) bool { return a.Intersects(b) && !a.SharesInterior(b) },
	"mbrcovers":     func(a, b geometry.MBR) bool { return b.Within(a) },
	"mbrequals":     func(a, b geometry.MBR) bool { return a == b },
	"mbrdisjoint":   func(a, b geometry.MBR) bool { return !a.Intersects(b) },
	"mbrcoveredby":  geometry.MBR.Within,
	"mbrintersects": geometry.MBR.Intersects,
	"mbroverlaps":   geometry.MBR.Overlaps,
}

func prepareRelation(c *Call, s *eval.Session) error {
	if !s.Personality.HasStandardGeometry() {
		return returnsNullableInt(21)(c, s)
	}
	if rectangleRelations[c.name] != nil {
		c.setRun(ofShapes(relateRectangles))
	}
	c.typ = *eval.ConditionType(c.Args...)
	c.typ.Nullable = true
	return nil
}

// ofShapes returns a function of two shapes in the same reference system. An empty shape gives NULL.
func ofShapes(run func(c *Call, ctx *eval.Context, a, b shape) values.Value) func(*Call, *eval.Context) values.Value {
	return ofShape(func(c *Call, ctx *eval.Context, a shape) values.Value {
		b, ok := c.evalShape(ctx, 1)
		if !ok || !require(ctx, a.srid == b.srid, errno.DifferentSRIDs, c.name, a.srid, b.srid) || (a.IsEmpty() || b.IsEmpty()) && c.name != "mbrequals" {
			return values.Value{}
		}
		return run(c, ctx, a, b)
	})
}

func (c *Call) refuseShapes(ctx *eval.Context, first shape, others ...shape) values.Value {
	what := c.name + " of a " + first.kindName()
	for _, s := range others {
		what += " and a " + s.kindName()
	}
	if first.isGeographic() {
		what += " in SRID 4326"
	}
	ctx.Fail(errno.New(errno.NotSupportedYet, what))
	return values.Value{}
}

func (s shape) isPoint() bool { return s.Kind == geometry.KindPoint }
func (s shape) isSurface() bool {
	return s.Kind == geometry.KindPolygon || s.Kind == geometry.KindMultiPolygon
}

// canLocate reports whether p is a point whose position relative to s can be computed.
func (s shape) canLocate(p shape) bool {
	return p.isPoint() && s.Kind != geometry.KindCollection && !s.isGeographic()
}

var unitMeters = map[string]float64{
	"millimetre": 0.001, "centimetre": 0.01, "metre": 1, "kilometre": 1000,
	"foot": 0.3048, "yard": 0.9144, "statute mile": 1609.344, "nautical mile": 1852,
}

// inUnit converts a length in the reference system of s to the unit that the optional last argument names.
func (c *Call) inUnit(ctx *eval.Context, s shape, length float64) values.Value {
	if len(c.Args) < c.max {
		return ctx.CheckFinite(length, c)
	}
	name, ok := c.evalUTF8(ctx, c.max-1)
	meters := unitMeters[strings.ToLower(string(name))]
	if !ok || !require(ctx, s.srid != 0, errno.WrongArguments, c.name) || !require(ctx, meters > 0, errno.NotSupportedYet, "the unit "+string(name)) {
		return values.Value{}
	}
	return ctx.CheckFinite(length/meters, c)
}

func shapeLength(c *Call, ctx *eval.Context, s shape) values.Value {
	switch {
	case s.Kind != geometry.KindLineString && s.Kind != geometry.KindMultiLineString:
		return values.Value{}
	case s.isGeographic():
		return c.inUnit(ctx, s, s.EarthLength())
	}
	return c.inUnit(ctx, s, s.Length())
}

func shapeArea(c *Call, ctx *eval.Context, s shape) values.Value {
	switch {
	case !require(ctx, s.isSurface(), errno.UnexpectedGeometryType, "POLYGON/MULTIPOLYGON", s.kindName(), c.name):
		return values.Value{}
	case s.isGeographic():
		return c.refuseShapes(ctx, s)
	}
	origin := s.MBR().Low // products of large coordinates would lose precision
	s.Transform(func(p geometry.Point) geometry.Point { return geometry.Point{X: p.X - origin.X, Y: p.Y - origin.Y} })
	return ctx.CheckFinite(s.Area(), c)
}

func shapeCentroid(c *Call, ctx *eval.Context, s shape) values.Value {
	if !s.isSurface() || s.isGeographic() {
		return c.refuseShapes(ctx, s)
	}
	return geometryValue(centroid(s.Geometry, 0), s.srid)
}

func shapeEnvelope(c *Call, ctx *eval.Context, s shape) values.Value {
	if s.isGeographic() {
		return c.refuseShapes(ctx, s)
	}
	return geometryValue(s.Envelope(), s.srid)
}

func shapeDistance(c *Call, ctx *eval.Context, a, b shape) values.Value {
	switch {
	case a.canLocate(b):
		return c.inUnit(ctx, a, a.DistanceTo(b.Points[0]))
	case b.canLocate(a):
		return c.inUnit(ctx, a, b.DistanceTo(a.Points[0]))
	case !a.isPoint() || !b.isPoint():
		return c.refuseShapes(ctx, a, b)
	case !c.checkDegrees(ctx, a) || !c.checkDegrees(ctx, b):
		return values.Value{}
	}
	return c.inUnit(ctx, a, geometry.EarthDistance(a.Points[0], b.Points[0]))
}

const earthRadiusMeters = 6370986.0 // MySQL's default for SRID 0

func distanceOnSphere(c *Call, ctx *eval.Context, a, b shape) values.Value {
	radius, ok := earthRadiusMeters, true
	switch {
	case !a.isPoint() || !b.isPoint():
		return c.refuseShapes(ctx, a, b)
	case len(c.Args) > 2:
		radius, ok = ctx.EvalDouble(c.Args[2])
	case a.isGeographic():
		radius = geometry.MeanRadiusMeters
	}
	if !ok || !require(ctx, radius > 0 && (a.srid == 0 || a.isGeographic()), errno.WrongArguments, c.name) || !c.checkDegrees(ctx, a) || !c.checkDegrees(ctx, b) {
		return values.Value{}
	}
	return ctx.CheckFinite(radius*geometry.Angle(a.Points[0], b.Points[0]), c)
}

func relateToPoint(c *Call, ctx *eval.Context, a, b shape) values.Value {
	isSymmetric := c.name == "st_intersects" || c.name == "st_disjoint"
	around, p := a, b
	if c.name == "st_within" || isSymmetric && a.isPoint() {
		around, p = b, a
	}
	if !around.canLocate(p) {
		return c.refuseShapes(ctx, a, b)
	}
	where := around.Locate(p.Points[0])
	if isSymmetric {
		return values.OfBool((where == geometry.Exterior) == (c.name == "st_disjoint"))
	}
	return values.OfBool(where == geometry.Interior)
}

func relateRectangles(c *Call, ctx *eval.Context, a, b shape) values.Value {
	if a.isGeographic() {
		return c.refuseShapes(ctx, a, b)
	}
	return values.OfBool(rectangleRelations[c.name](a.MBR(), b.MBR()))
}
