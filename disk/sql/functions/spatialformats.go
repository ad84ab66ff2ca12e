package functions

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/geometry"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// spatialFormats returns the ST_ functions that read and write WKT, WKB and GeoJSON.
func spatialFormats() []builtin {
	list := []builtin{
		{"st_astext", 1, 2, prepareWKT, ofShape(shapeAsWKT), flagLater},
		{"st_aswkt", 1, 2, prepareWKT, ofShape(shapeAsWKT), flagLater},
		{"st_asbinary", 1, 2, prepareWKB, ofShape(shapeAsWKB), flagLater},
		{"st_aswkb", 1, 2, prepareWKB, ofShape(shapeAsWKB), flagLater},
		{"st_asgeojson", 1, 3, prepareJSON(shapeAsGeoJSON), runJSON, flagLater},
		{"st_geomfromgeojson", 1, 3, prepareGeometry, shapeFromGeoJSON, flagLater},
	}
	for kind, names := range []string{"geom geometry", "point", "line linestring", "poly polygon", "mpoint multipoint", "mline multilinestring",
		"mpoly multipolygon", "geomcoll geometrycollection"} {
		for _, name := range strings.Fields(names) {
			list = append(list,
				builtin{"st_" + name + "fromtext", 1, 3, prepareGeometry, shapeReader("WKT", geometry.Kind(kind)), flagLater},
				builtin{"st_" + name + "fromwkb", 1, 3, prepareGeometry, shapeReader("WKB", geometry.Kind(kind)), flagLater})
		}
	}
	return list
}

// applyAxisOrder converts between the stored order of the axes and the one that the optional argument i asks for.
func (c *Call) applyAxisOrder(ctx *eval.Context, i int, s shape) (ok bool) {
	var option []byte
	if ok = true; i < len(c.Args) {
		option, ok = c.evalASCII(ctx, i)
	}
	key, order, hasValue := strings.Cut(strings.ToLower(string(option)), "=")
	if key, order = strings.TrimSpace(key), strings.TrimSpace(order); key != "" || hasValue {
		ok = require(ctx, key == "axis-order", errno.InvalidOptionKey, key, c.name) &&
			require(ctx, order == "long-lat" || order == "lat-long" || order == "srid-defined", errno.InvalidOptionValue, order, key, c.name)
	}
	if s.isGeographic() && order != "long-lat" {
		s.SwapAxes()
	}
	return ok
}

// shapeReader returns a function that parses one kind of geometry, or any kind for 0.
func shapeReader(format string, kind geometry.Kind) func(*Call, *eval.Context) values.Value {
	return ofString(func(c *Call, ctx *eval.Context, data []byte) values.Value {
		srid, ok := c.evalKnownSRID(ctx, 1, 0)
		if !ok || len(data) > largeResult && !ctx.Reserve(3*geometryExpansion*len(data), "a geometry") {
			return values.Value{}
		}
		s := shape{srid: srid}
		if format == "WKT" {
			s.Geometry, ok = geometry.ParseStandardWKT(string(values.Narrow(data, c.argType(0))))
		} else {
			s.Geometry, _, ok = geometry.Decode(append(make([]byte, 4), data...))
		}
		if !require(ctx, ok && s.IsWellFormed(), errno.GISInvalidData, c.name) {
			return values.Value{}
		}
		fits := kind == 0 || s.Kind == kind || kind == geometry.KindCollection && s.Kind >= geometry.KindMultiPoint
		if !require(ctx, fits, errno.UnexpectedGeometryType, format, s.kindName(), c.name) || !c.applyAxisOrder(ctx, 2, s) {
			return values.Value{}
		}
		return c.shapeResult(ctx, s)
	})
}

func shapeAsWKT(c *Call, ctx *eval.Context, s shape) values.Value {
	if !c.applyAxisOrder(ctx, 1, s) {
		return values.Value{}
	}
	return c.wktResult(ctx, s.Geometry, true)
}

func shapeAsWKB(c *Call, ctx *eval.Context, s shape) values.Value {
	if !c.applyAxisOrder(ctx, 1, s) {
		return values.Value{}
	}
	return values.OfString(s.AppendWKB(nil))
}

const shortCRS, longCRS = "EPSG:", "urn:ogc:def:crs:EPSG::" // followed by the SRID

func shapeAsGeoJSON(c *Call, ctx *eval.Context) (doc jsondoc.Value, ok bool) {
	const withBox, withShortCRS, withLongCRS, allDigits = 1, 2, 4, math.MaxInt32
	s, ok := c.evalShape(ctx, 0)
	digits, hasDigits := c.evalBounded(ctx, 1, "max decimal digits", allDigits, allDigits)
	options, hasOptions := c.evalBounded(ctx, 2, "options", 0, withBox|withShortCRS|withLongCRS)
	if !ok || !hasDigits || !hasOptions {
		return doc, false
	}
	if digits != allDigits {
		s.Transform(func(p geometry.Point) geometry.Point {
			return geometry.Point{X: roundDouble(p.X, int(digits), false), Y: roundDouble(p.Y, int(digits), false)}
		})
	}
	members := geoJSONObject(s.Geometry).Members()
	if b := s.MBR(); options&withBox != 0 && !s.IsEmpty() {
		var box []jsondoc.Member
		for _, x := range [...]float64{b.Low.X, b.Low.Y, b.High.X, b.High.Y} {
			box = append(box, jsondoc.Member{Value: jsondoc.OfDouble(x)})
		}
		members = append(members, jsondoc.Member{Key: []byte("bbox"), Value: jsondoc.OfArray(box)})
	}
	if prefix := shortCRS; options >= withShortCRS && s.srid != 0 {
		if options >= withLongCRS {
			prefix = longCRS
		}
		crs, _ := c.parseArgument(ctx, 0, fmt.Appendf(nil, `{"type": "name", "properties": {"name": "%s%d"}}`, prefix, s.srid))
		members = append(members, jsondoc.Member{Key: []byte("crs"), Value: crs})
	}
	return checkDepth(ctx, jsondoc.OfObject(members))
}

func shapeFromGeoJSON(c *Call, ctx *eval.Context) values.Value {
	doc, ok := c.evalDocument(ctx, 0)
	if !ok || doc.Size() > largeResult && !ctx.Reserve(geometryExpansion*doc.Size(), "a geometry") {
		return values.Value{}
	}
	option, ok := c.evalBounded(ctx, 1, "options", 1, 4)
	r := geoJSONReader{dropsHeights: option > 1}
	srid, hasSRID := c.evalKnownSRID(ctx, 2, r.srid(doc))
	if !ok || !hasSRID {
		return values.Value{}
	}
	g := r.object(doc)
	if !require(ctx, r.missing == "", errno.GeoJSONMissingMember, c.name, r.missing) || !require(ctx, !r.failed && g.IsWellFormed(), errno.InvalidGeoJSON, c.name) ||
		isFeatureWithoutGeometry(doc) {
		return values.Value{}
	}
	return c.shapeResult(ctx, shape{&g, srid})
}

// findGeoJSONMember looks up a member of an object. Its name may have any case.
func findGeoJSONMember(doc jsondoc.Value, name string) (member jsondoc.Value, found bool) {
	for i := 0; doc.Kind() == jsondoc.Object && i < doc.Len(); i++ {
		if strings.EqualFold(string(doc.Key(i)), name) {
			return doc.At(i), true
		}
	}
	return member, false
}

// geoJSONMember returns a member of an object, or null.
func geoJSONMember(doc jsondoc.Value, name string) jsondoc.Value {
	member, _ := findGeoJSONMember(doc, name)
	return member
}

func geoJSONText(doc jsondoc.Value, name string) string {
	return string(geoJSONMember(doc, name).AppendUnquoted(nil))
}

func isFeatureWithoutGeometry(doc jsondoc.Value) bool {
	return geoJSONText(doc, "type") == "Feature" && geoJSONMember(doc, "geometry").Kind() == jsondoc.Null
}

// A geoJSONReader converts a document to a geometry. The depth of documents bounds its recursion.
type geoJSONReader struct {
	dropsHeights, failed bool
	missing              string // the first required member that was not found
}

func (r *geoJSONReader) required(doc jsondoc.Value, name string) jsondoc.Value {
	member, found := findGeoJSONMember(doc, name)
	if !found && !r.failed {
		r.missing, r.failed = name, true
	}
	return member
}

func (r *geoJSONReader) srid(doc jsondoc.Value) (srid uint32) {
	crs := geoJSONMember(doc, "crs")
	name := geoJSONText(geoJSONMember(crs, "properties"), "name")
	if crs.Kind() == jsondoc.Null || name == "urn:ogc:def:crs:OGC:1.3:CRS84" {
		return disk.SRIDWGS84
	}
	_, err := fmt.Sscanf(strings.Replace(name, longCRS, shortCRS, 1), shortCRS+"%d\n", &srid)
	r.failed = r.failed || err != nil
	return srid
}

func (r *geoJSONReader) elements(doc jsondoc.Value) []jsondoc.Member {
	if r.failed = r.failed || doc.Kind() != jsondoc.Array; r.failed {
		return nil
	}
	return doc.Elements()
}

func (r *geoJSONReader) object(doc jsondoc.Value) geometry.Geometry {
	name := geoJSONText(doc, "type")
	switch name {
	case "Feature":
		inner, properties := r.required(doc, "geometry"), r.required(doc, "properties")
		r.failed = r.failed || properties.Kind() != jsondoc.Object && properties.Kind() != jsondoc.Null
		if inner.Kind() == jsondoc.Null {
			return geometry.Geometry{Kind: geometry.KindCollection}
		}
		return r.object(inner)
	case "FeatureCollection":
		return r.parts(geometry.KindCollection, r.required(doc, "features"))
	case "GeometryCollection":
		return r.parts(geometry.KindCollection, r.required(doc, "geometries"))
	}
	kind := slices.Index(geoJSONNames[:], name)
	r.failed = r.failed || kind < 1
	return r.parts(geometry.Kind(kind), r.required(doc, "coordinates"))
}

func (r *geoJSONReader) parts(kind geometry.Kind, doc jsondoc.Value) geometry.Geometry {
	g := geometry.Geometry{Kind: kind}
	if kind == geometry.KindPoint {
		g.Points = []geometry.Point{r.position(doc)}
		return g
	}
	for _, e := range r.elements(doc) {
		switch {
		case kind == geometry.KindLineString:
			g.Points = append(g.Points, r.position(e.Value))
		case kind != geometry.KindCollection:
			g.Parts = append(g.Parts, r.parts(kind.PartKind(), e.Value))
		default:
			if part := r.object(e.Value); !isFeatureWithoutGeometry(e.Value) {
				g.Parts = append(g.Parts, part)
			}
		}
	}
	return g
}

func (r *geoJSONReader) position(doc jsondoc.Value) geometry.Point {
	list := r.elements(doc)
	if r.failed = len(list) < 2 || len(list) > 2 && !r.dropsHeights; r.failed {
		return geometry.Point{}
	}
	return geometry.Point{X: r.number(list[0].Value), Y: r.number(list[1].Value)}
}

func (r *geoJSONReader) number(doc jsondoc.Value) float64 {
	x, err := strconv.ParseFloat(string(doc.AppendText(nil)), 64)
	r.failed = r.failed || err != nil
	return x
}
