package functions

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/geometry"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// standardSpatialFunctions lists the ST_ functions. Unlike those of MySQL 5.5, they fail for an invalid geometry.
var standardSpatialFunctions = slices.Concat(spatialFormats(), spatialMeasures, []builtin{
	{"st_srid", 1, 2, getsOrSets(returnsNullableInt(10)), ofShape(shapeSRID), flagLater},
	{"st_x", 1, 2, getsOrSets(returnsNullableDouble), ofShape(coordinate), flagLater},
	{"st_y", 1, 2, getsOrSets(returnsNullableDouble), ofShape(coordinate), flagLater},
	{"st_latitude", 1, 2, getsOrSets(returnsNullableDouble), ofShape(coordinate), flagLater},
	{"st_longitude", 1, 2, getsOrSets(returnsNullableDouble), ofShape(coordinate), flagLater},
	{"geomcollection", 0, variadic, prepareGeometry, geometryConstructor(geometry.KindCollection), flagLater},
	{"st_swapxy", 1, 1, prepareGeometry, ofShape(func(_ *Call, _ *eval.Context, s shape) values.Value {
		s.SwapAxes()
		return s.value()
	}), flagLater},
	{"st_geometrytype", 1, 1, prepareGeometryType, ofShape(func(c *Call, ctx *eval.Context, s shape) values.Value {
		return c.asciiResult(ctx, s.kindName())
	}), flagLater},
	{"st_isempty", 1, 1, returnsNullableInt(1), ofShape(func(_ *Call, _ *eval.Context, s shape) values.Value {
		return values.OfBool(s.IsEmpty())
	}), flagLater},
	{"st_dimension", 1, 1, returnsNullableInt(10), ofShape(func(_ *Call, _ *eval.Context, s shape) values.Value {
		if s.IsEmpty() {
			return values.Value{}
		}
		return values.OfInt(int64(s.Dimension()))
	}), flagLater},
}, renamedAccessors("numgeometries numinteriorrings numpoints isclosed startpoint endpoint pointn exteriorring interiorringn geometryn"))

// renamedAccessors returns the ST_ forms of the functions that have kept their meaning.
func renamedAccessors(names string) (list []builtin) {
	for _, f := range spatialFunctions {
		if slices.Contains(strings.Fields(names), f.name) {
			f.name, f.flags = "st_"+f.name, flagLater
			list = append(list, f)
		}
	}
	return list
}

// A shape is a well-formed geometry in a spatial reference system. A geographic shape stores the longitude as X, although
// its first axis is the latitude.
type shape struct {
	*geometry.Geometry
	srid uint32
}

func (s shape) isGeographic() bool  { return s.srid == disk.SRIDWGS84 }
func (s shape) value() values.Value { return geometryValue(s.Geometry, s.srid) }
func (s shape) kindName() string    { return strings.Replace(s.Kind.Name(), "GEOMETRY", "GEOM", 1) }

// require fails the statement unless a condition holds, and returns the condition.
func require(ctx *eval.Context, holds bool, code errno.Code, args ...any) bool {
	if !holds && ctx.Err == nil {
		ctx.Fail(errno.New(code, args...))
	}
	return holds
}

func (c *Call) knowsSRID(ctx *eval.Context, srid uint32) bool {
	_, known := disk.ReferenceSystemName(uint64(srid))
	return known || require(ctx, false, errno.NotSupportedYet, fmt.Sprint(c.name, " with SRID ", srid))
}

func (c *Call) evalShape(ctx *eval.Context, i int) (s shape, ok bool) {
	data, ok := c.evalString(ctx, i)
	s.Geometry, s.srid = readGeometry(ctx, data)
	return s, ok && require(ctx, s.Geometry != nil && s.IsWellFormed(), errno.GISInvalidData, c.name) && (c.name == "st_srid" || c.knowsSRID(ctx, s.srid))
}

func ofShape(run func(*Call, *eval.Context, shape) values.Value) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		if s, ok := c.evalShape(ctx, 0); ok {
			return run(c, ctx, s)
		}
		return values.Value{}
	}
}

// evalBounded evaluates an optional integer argument, which must be between 0 and `most`.
func (c *Call) evalBounded(ctx *eval.Context, i int, what string, otherwise, most uint32) (_ uint32, ok bool) {
	if i >= len(c.Args) {
		return otherwise, true
	}
	n, ok := ctx.EvalInt(c.Args[i])
	return uint32(n), ok && require(ctx, n >= 0 && n <= int64(most), errno.DataOutOfRange, what, c.name)
}

func (c *Call) evalKnownSRID(ctx *eval.Context, i int, otherwise uint32) (srid uint32, ok bool) {
	srid, ok = c.evalBounded(ctx, i, "SRID", otherwise, math.MaxUint32)
	return srid, ok && c.knowsSRID(ctx, srid)
}

// checkDegrees fails the statement unless all points are on the earth. Only two functions refuse the longitude -180.
func (c *Call) checkDegrees(ctx *eval.Context, s shape) bool {
	isHalfOpen := c.name == "st_geomfromgeojson" || c.name == "st_distance_sphere" && !s.isGeographic()
	check := func(degrees, most float64, code, ofArgument errno.Code) {
		if math.Abs(degrees) <= most && !(isHalfOpen && degrees == -180) {
			return
		} else if text := fmt.Sprintf("%f", degrees); c.name == "st_srid" {
			require(ctx, false, ofArgument, c.name, text)
		} else {
			require(ctx, false, code, text, c.name)
		}
	}
	if b := s.MBR(); !s.IsEmpty() {
		for _, p := range [...]geometry.Point{b.Low, b.High} {
			check(p.X, 180, errno.LongitudeOutOfRange, errno.ArgumentLongitudeOutOfRange)
			check(p.Y, 90, errno.LatitudeOutOfRange, errno.ArgumentLatitudeOutOfRange)
		}
	}
	return ctx.Err == nil
}

// shapeResult returns a new or changed shape, whose coordinates must suit its reference system.
func (c *Call) shapeResult(ctx *eval.Context, s shape) values.Value {
	if s.isGeographic() && !c.checkDegrees(ctx, s) {
		return values.Value{}
	}
	return s.value()
}

// getsOrSets prepares a function that returns a property or, given a new value for it, the changed geometry.
func getsOrSets(getter func(*Call, *eval.Session) error) func(*Call, *eval.Session) error {
	return func(c *Call, s *eval.Session) error {
		if len(c.Args) == 1 {
			return getter(c, s)
		}
		return prepareGeometry(c, s)
	}
}

func shapeSRID(c *Call, ctx *eval.Context, s shape) values.Value {
	if len(c.Args) == 1 {
		return values.OfInt(int64(s.srid))
	}
	if srid, ok := c.evalKnownSRID(ctx, 1, 0); ok {
		return c.shapeResult(ctx, shape{s.Geometry, srid})
	}
	return values.Value{}
}

func coordinate(c *Call, ctx *eval.Context, s shape) values.Value {
	byAxis := c.name == "st_x" || c.name == "st_y"
	ok := require(ctx, s.Kind == geometry.KindPoint, errno.UnexpectedGeometryType, "POINT", s.kindName(), c.name) &&
		require(ctx, byAxis || s.isGeographic(), errno.NotGeographic, c.name, s.srid)
	if !ok {
		return values.Value{}
	}
	at := &s.Points[0].X
	if c.name == "st_latitude" || byAxis && (c.name == "st_x") == s.isGeographic() {
		at = &s.Points[0].Y
	}
	if len(c.Args) == 1 {
		return values.OfDouble(*at)
	}
	if *at, ok = ctx.EvalDouble(c.Args[1]); !ok {
		return values.Value{}
	}
	return c.shapeResult(ctx, s)
}
