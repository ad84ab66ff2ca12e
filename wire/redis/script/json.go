package script

import (
	"math"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/lua"
)

// jsonCodec is one instance of the library cjson.
type jsonCodec struct{ jsonSettings }

// jsonSettings holds the settings that cjson's functions can change. The global instance is reset for each script.
type jsonSettings struct {
	digits                   int
	encodeDepth, decodeDepth int
	sparseRatio, sparseSafe  int
	sparseConvert            jsonSwitch
	encodeInvalid            jsonSwitch
	decodeInvalid            jsonSwitch
	keepBuffer               jsonSwitch // has no visible effect
}

type jsonSwitch uint8

const (
	jsonOff jsonSwitch = iota
	jsonOn
	jsonAsNull // only for encodeInvalid
)

var jsonDefaults = jsonSettings{digits: 14, encodeDepth: 1000, decodeDepth: 1000, sparseRatio: 2, sparseSafe: 10, decodeInvalid: jsonOn, keepBuffer: jsonOn}

// maxJSONDepth limits the recursion, regardless of the depth that a script configures.
const maxJSONDepth = 10000

// jsonNull is cjson.null.
var jsonNull = lua.Userdata(0)

func (j *jsonCodec) newLibrary(s *lua.State) *lua.Table {
	j.jsonSettings = jsonDefaults
	t := s.NewLibrary([]lua.Export{
		{Name: "encode", Function: j.encode},
		{Name: "decode", Function: j.decode},
		{Name: "encode_sparse_array", Function: j.configureSparseArrays},
		{Name: "encode_max_depth", Function: integerSetting(&j.encodeDepth, math.MaxInt32)},
		{Name: "decode_max_depth", Function: integerSetting(&j.decodeDepth, math.MaxInt32)},
		{Name: "encode_number_precision", Function: integerSetting(&j.digits, 17)},
		{Name: "encode_keep_buffer", Function: switchSetting(&j.keepBuffer, jsonOn)},
		{Name: "encode_invalid_numbers", Function: switchSetting(&j.encodeInvalid, jsonAsNull)},
		{Name: "decode_invalid_numbers", Function: switchSetting(&j.decodeInvalid, jsonOn)},
		{Name: "new", Function: func(s *lua.State) int { return s.Return(new(jsonCodec).newLibrary(s).Value()) }},
	})
	s.SetField(t, "null", jsonNull)
	s.SetField(t, "_NAME", s.NewString("cjson"))
	s.SetField(t, "_VERSION", s.NewString("2.1.0"))
	return t
}

func integerSetting(setting *int, highest int) lua.Native {
	return func(s *lua.State) int { return s.Return(setInteger(s, 1, setting, 1, highest)) }
}

func switchSetting(setting *jsonSwitch, highest jsonSwitch) lua.Native {
	return func(s *lua.State) int { return s.Return(setSwitch(s, 1, setting, highest)) }
}

// setInteger changes a setting unless the given argument is nil, and returns the setting's value.
func setInteger(s *lua.State, arg int, setting *int, lowest, highest int) lua.Value {
	n := s.OptInt(arg, *setting)
	if n < lowest || n > highest {
		s.ArgError(1, "expected integer between "+strconv.Itoa(lowest)+" and "+strconv.Itoa(highest))
	}
	*setting = n
	return lua.Int(n)
}

// setSwitch is setInteger for a setting that takes a boolean, "on", "off" or, for some settings, "null".
func setSwitch(s *lua.State, arg int, setting *jsonSwitch, highest jsonSwitch) lua.Value {
	switch v := s.Arg(arg); {
	case v == lua.Nil:
	case v == lua.True || v != lua.False && string(s.CheckBytes(arg)) == "on":
		*setting = jsonOn
	case v == lua.False || string(s.CheckBytes(arg)) == "off":
		*setting = jsonOff
	case highest == jsonAsNull && string(s.CheckBytes(arg)) == "null":
		*setting = jsonAsNull
	default:
		s.ArgError(arg, "invalid option '"+string(s.CheckBytes(arg))+"'")
	}
	if *setting == jsonAsNull {
		return s.NewString("null")
	}
	return lua.Bool(*setting == jsonOn)
}

func (j *jsonCodec) configureSparseArrays(s *lua.State) int {
	s.SetArgCount(3)
	s.Push(setSwitch(s, 1, &j.sparseConvert, jsonOn))
	s.Push(setInteger(s, 2, &j.sparseRatio, 0, math.MaxInt32))
	s.Push(setInteger(s, 3, &j.sparseSafe, 0, math.MaxInt32))
	return 3
}

func (j *jsonCodec) encode(s *lua.State) int {
	if s.ArgCount() != 1 {
		s.ArgError(1, "expected 1 argument")
	}
	return s.Return(s.Finish(j.appendValue(s, s.Buffer(), s.Arg(1), 0)))
}

func refuseJSON(s *lua.State, t lua.Type, reason string) {
	s.Errorf("Cannot serialise %s: %s", t, reason)
}

func (j *jsonCodec) appendValue(s *lua.State, b []byte, v lua.Value, depth int) []byte {
	s.Spend(1)
	s.CheckLength(len(b))
	switch {
	case v.IsString():
		return appendJSONString(s, b, s.Bytes(v))
	case v.IsNumber():
		return j.appendNumber(s, b, v.Float())
	case v == lua.True || v == lua.False:
		return strconv.AppendBool(b, v == lua.True)
	case v == lua.Nil || v == jsonNull:
		return append(b, "null"...)
	case !v.IsTable():
		refuseJSON(s, v.Type(), "type not supported")
	}
	if depth++; depth > min(j.encodeDepth, maxJSONDepth) {
		s.Errorf("Cannot serialise, excessive nesting (%d)", depth)
	}
	t := s.Table(v)
	n := j.arrayLength(s, t)
	if n == 0 {
		return j.appendObject(s, b, t, depth)
	}
	separator := byte('[')
	for i := 1; i <= n; i++ {
		b, separator = j.appendValue(s, append(b, separator), t.GetInt(i), depth), ','
	}
	return append(b, ']')
}

func (j *jsonCodec) appendNumber(s *lua.State, b []byte, f float64) []byte {
	switch {
	case !math.IsNaN(f) && !math.IsInf(f, 0):
	case j.encodeInvalid == jsonOff:
		refuseJSON(s, lua.TypeNumber, "must not be NaN or Inf")
	case j.encodeInvalid == jsonAsNull:
		return append(b, "null"...)
	case math.IsNaN(f):
		return append(b, "nan"...)
	}
	return lua.AppendNumber(b, f, j.digits)
}

// arrayLength returns the highest key of a table that is encoded as an array, or 0 if the table is encoded as an
// object.
func (j *jsonCodec) arrayLength(s *lua.State, t *lua.Table) int {
	highest, count := arrayShape(t)
	if j.sparseRatio > 0 && highest > count*j.sparseRatio && highest > j.sparseSafe {
		if j.sparseConvert == jsonOff {
			refuseJSON(s, lua.TypeTable, "excessively sparse array")
		}
		return 0
	}
	return highest
}

// arrayShape returns the highest key and the number of keys if all keys are positive 32-bit integers. Otherwise count
// is -1. As in Redis, a table whose keys are timestamps in milliseconds is therefore an object.
func arrayShape(t *lua.Table) (highest, count int) {
	for key := range t.All {
		n := lua.Truncate(key.Float())
		if n < 1 || n > math.MaxInt32 || float64(n) != key.Float() {
			return 0, -1
		}
		highest, count = max(highest, int(n)), count+1
	}
	return highest, count
}

func (j *jsonCodec) appendObject(s *lua.State, b []byte, t *lua.Table, depth int) []byte {
	b = append(b, '{')
	start := len(b)
	for key, v, next := t.Next(0); key != lua.Nil; key, v, next = t.Next(next) {
		if len(b) > start {
			b = append(b, ',')
		}
		switch {
		case key.IsString():
			b = appendJSONString(s, b, s.Bytes(key))
		case key.IsNumber():
			b = append(j.appendNumber(s, append(b, '"'), key.Float()), '"')
		default:
			refuseJSON(s, key.Type(), "table key must be a number or string")
		}
		b = j.appendValue(s, append(b, ':'), v, depth)
	}
	return append(b, '}')
}

// The characters that JSON writes as a backslash and a letter.
const (
	jsonEscaped = "\"\\/\b\f\n\r\t"
	jsonEscapes = `"\/bfnrt`
)

func appendJSONString(s *lua.State, b, text []byte) []byte {
	s.Spend(len(text) / 32)
	b = append(b, '"')
	plain := 0
	for i, c := range text {
		if c >= ' ' && c != '"' && c != '\\' && c != '/' && c != 127 {
			continue
		}
		s.CheckLength(len(b) + i - plain)
		b, plain = append(b, text[plain:i]...), i+1
		if n := strings.IndexByte(jsonEscaped, c); n >= 0 {
			b = append(b, '\\', jsonEscapes[n])
		} else {
			b = append(b, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&15])
		}
	}
	s.CheckLength(len(b) + len(text) - plain)
	return append(append(b, text[plain:]...), '"')
}
