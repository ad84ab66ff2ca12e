package cli

import (
	"bytes"

	"github.com/pandabeardb/panda/disk/jsondoc"
)

// castTypes names the SQL types of the values that JSON's text turns into strings or doubles.
var castTypes = [jsondoc.Opaque + 1]string{jsondoc.Decimal: "DECIMAL(65)", jsondoc.Date: "DATE", jsondoc.Time: "TIME(6)", jsondoc.DateTime: "DATETIME(6)"}

// hasTypedValue reports whether a document contains a value of castTypes.
func hasTypedValue(v jsondoc.Value) bool {
	if !v.IsContainer() {
		return castTypes[v.Kind()] != ""
	}
	for i := range v.Len() {
		if hasTypedValue(v.At(i)) {
			return true
		}
	}
	return false
}

// appendDocument appends an SQL expression that builds a document with the types of its values.
func appendDocument(dst []byte, v jsondoc.Value) []byte {
	if !v.IsContainer() {
		return append(appendMember(append(dst, "CAST("...), v), " AS JSON)"...)
	}
	function := "JSON_ARRAY("
	if v.Kind() == jsondoc.Object {
		function = "JSON_OBJECT("
	}
	dst = append(dst, function...)
	for i := range v.Len() {
		if i > 0 {
			dst = append(dst, ',')
		}
		if v.Kind() == jsondoc.Object {
			dst = append(appendSQL(dst, v.Key(i)), ',')
		}
		dst = appendMember(dst, v.At(i))
	}
	return append(dst, ')')
}

// appendMember appends an expression that a JSON function converts to v.
func appendMember(dst []byte, v jsondoc.Value) []byte {
	castType := castTypes[v.Kind()]
	var text []byte
	switch {
	case !hasTypedValue(v):
		text, castType = v.AppendStyled(nil, jsondoc.Style{PointZero: true}), "JSON"
	case v.IsContainer():
		return appendDocument(dst, v)
	default:
		if text = v.AppendUnquoted(nil); v.Kind() == jsondoc.Decimal && bytes.IndexByte(text, '.') >= 0 {
			return append(dst, text...)
		}
	}
	return append(append(append(appendSQL(append(dst, "CAST("...), text), " AS "...), castType...), ')')
}
