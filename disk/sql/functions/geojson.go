package functions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/geometry"
	"github.com/pandabeardb/panda/disk/sql/values"
)

var geoJSONNames = [...]string{"", "Point", "LineString", "Polygon", "MultiPoint", "MultiLineString", "MultiPolygon", "GeometryCollection"}

// AsJSONValue prepares an expression whose values become part of a document. A revised function turns a geometry into
// GeoJSON, and records the size class of a BLOB column.
func AsJSONValue(s *eval.Session, e eval.Expression) eval.Expression {
	if !s.Personality.HasRevisedFunctions() {
		return e
	}
	if e.Type().Column == disk.TypeGeometry {
		c := &Call{builtin: &builtin{name: "cast", run: runJSON}, Args: []eval.Expression{e}, typ: values.JSONType(true)}
		c.prepareJSONArguments(asGeoJSON)
		return c
	}
	if column, ok := e.(*eval.Column); ok && e.Type().Column == disk.TypeBlob && isBinaryString(e.Type()) {
		sized := *column
		sized.Type().Column = column.Definition.Type
		return &sized
	}
	return e
}

func asGeoJSON(c *Call, ctx *eval.Context) (doc jsondoc.Value, ok bool) {
	data, ok := c.evalString(ctx, 0)
	if !ok {
		return doc, false
	}
	g, _ := readGeometry(ctx, data)
	if g == nil {
		ctx.Fail(errno.New(errno.GISInvalidData, c.name))
		return doc, false
	}
	return checkDepth(ctx, geoJSONObject(g))
}

func geoJSONObject(g *geometry.Geometry) jsondoc.Value {
	key := "coordinates"
	if g.Kind == geometry.KindCollection {
		key = "geometries"
	}
	return jsondoc.OfObject([]jsondoc.Member{
		{Key: []byte("type"), Value: jsondoc.OfString([]byte(geoJSONNames[g.Kind]))},
		{Key: []byte(key), Value: geoJSONParts(g)},
	})
}

func geoJSONParts(g *geometry.Geometry) jsondoc.Value {
	var parts []jsondoc.Member
	for _, p := range g.Points {
		position := jsondoc.OfArray([]jsondoc.Member{{Value: jsondoc.OfDouble(p.X)}, {Value: jsondoc.OfDouble(p.Y)}})
		if g.Kind == geometry.KindPoint {
			return position
		}
		parts = append(parts, jsondoc.Member{Value: position})
	}
	convert := geoJSONParts
	if g.Kind == geometry.KindCollection {
		convert = geoJSONObject
	}
	for i := range g.Parts {
		parts = append(parts, jsondoc.Member{Value: convert(&g.Parts[i])})
	}
	return jsondoc.OfArray(parts)
}
