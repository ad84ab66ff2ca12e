package functions

import (
	"math"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/geometry"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// standardSpatialFunctions lists the ST_ functions that store, read and measure points. They refuse every spatial
// reference system but 0, because the others change the order of the axes.
var standardSpatialFunctions = []builtin{
	{"st_geomfromtext", 1, 2, prepareGeometry, ofString(standardFromText), flagLater},
	{"st_astext", 1, 1, prepareWKT, standardAsText, flagLater},
	{"st_x", 1, 1, returnsNullableDouble, coordinate, flagLater},
	{"st_y", 1, 1, returnsNullableDouble, coordinate, flagLater},
	{"st_distance_sphere", 2, 3, returnsNullableDouble, distanceOnSphere, flagLater},
}

// checkGeometry fails the statement unless a geometry is valid and has the SRID 0.
func (c *Call) checkGeometry(ctx *eval.Context, valid bool, srid uint32) bool {
	if !valid {
		ctx.Fail(errno.New(errno.GISInvalidData, c.name))
	} else if srid != 0 {
		ctx.Fail(errno.New(errno.NotSupportedYet, c.name+" with an SRID other than 0"))
	}
	return ctx.Err == nil
}

func (c *Call) evalCartesian(ctx *eval.Context, i int) (g *geometry.Geometry, ok bool) {
	data, ok := c.evalString(ctx, i)
	g, srid := readGeometry(ctx, data)
	return g, ok && c.checkGeometry(ctx, g != nil, srid)
}

func (c *Call) evalPoint(ctx *eval.Context, i int) (p geometry.Point, ok bool) {
	g, ok := c.evalCartesian(ctx, i)
	if !ok {
		return p, false
	}
	if g.Kind != geometry.KindPoint {
		ctx.Fail(errno.New(errno.NotSupportedYet, c.name+" of a "+g.Kind.Name()))
		return p, false
	}
	return g.Points[0], true
}

func standardFromText(c *Call, ctx *eval.Context, text []byte) values.Value {
	if len(text) > largeResult && !ctx.Reserve(3*geometryExpansion*len(text), "a geometry") {
		return values.Value{}
	}
	if g, ok := geometry.ParseWKT(string(text)); c.checkGeometry(ctx, ok, c.evalSRID(ctx)) {
		return geometryValue(g, 0)
	}
	return values.Value{}
}

func standardAsText(c *Call, ctx *eval.Context) values.Value {
	g, ok := c.evalCartesian(ctx, 0)
	if !ok {
		return values.Value{}
	}
	text := g.AppendWKT(nil, func(dst []byte, x float64) []byte { return values.AppendDouble(dst, x, values.NotFixedDecimals) })
	if g.Kind == geometry.KindMultiPoint {
		text = []byte(strings.NewReplacer("(", "((", ",", "),(", ")", "))").Replace(string(text)))
	}
	return values.OfString(c.fromASCII(ctx, text))
}

func coordinate(c *Call, ctx *eval.Context) values.Value {
	p, ok := c.evalPoint(ctx, 0)
	switch {
	case !ok:
		return values.Value{}
	case c.name == "st_x":
		return values.OfDouble(p.X)
	}
	return values.OfDouble(p.Y)
}

const earthRadiusMeters = 6370986.0

// distanceOnSphere applies the haversine formula. X is the longitude and Y the latitude.
func distanceOnSphere(c *Call, ctx *eval.Context) values.Value {
	a, ok := c.evalPoint(ctx, 0)
	b, also := c.evalPoint(ctx, 1)
	radius := earthRadiusMeters
	if ok && len(c.Args) > 2 {
		radius, ok = ctx.EvalDouble(c.Args[2])
	}
	if !ok || !also {
		return values.Value{}
	}
	if radius <= 0 || max(math.Abs(a.X), math.Abs(b.X)) > 180 || max(math.Abs(a.Y), math.Abs(b.Y)) > 90 {
		ctx.Fail(errno.New(errno.WrongArguments, c.name))
		return values.Value{}
	}
	const radian = math.Pi / 180
	north, east := math.Sin((b.Y*radian-a.Y*radian)/2), math.Sin((b.X*radian-a.X*radian)/2)
	h := north*north + math.Cos(a.Y*radian)*math.Cos(b.Y*radian)*(east*east)
	return ctx.CheckFinite(radius*2*math.Asin(math.Sqrt(min(h, 1))), c)
}
