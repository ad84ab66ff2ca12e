package xpath

import (
	"math"
	"strconv"
	"strings"
)

// value is the result of an expression: a node set, a number, a string, a boolean or NULL.
type value struct {
	kind    valueKind
	nodes   []int
	number  float64
	text    string
	boolean bool
}

type valueKind uint8

const (
	nodeSetValue valueKind = iota
	numberValue
	stringValue
	booleanValue
	nullValue
)

var null = value{kind: nullValue}

// ofNumber converts a number to a value. NaN and infinity, as from a division by zero, become NULL.
func ofNumber(x float64) value {
	if math.IsNaN(x) || math.IsInf(x, 0) {
		return null
	}
	return value{kind: numberValue, number: x}
}

func ofDigits(s string) value { return value{kind: numberValue, number: toNumber(s), text: s} }
func ofString(s string) value { return value{kind: stringValue, text: s} }
func ofBoolean(b bool) value  { return value{kind: booleanValue, boolean: b} }

func (v *value) asString(c *context) string {
	switch v.kind {
	case nodeSetValue:
		return c.joinTexts(v.nodes...)
	case numberValue:
		if v.text == "" { // a literal or a variable keeps its digits
			return c.FormatNumber(v.number)
		}
	case booleanValue:
		if v.boolean {
			return "1"
		}
		return "0"
	}
	return v.text
}

// numberMax is how many characters of a text can belong to a number.
const numberMax = 400

func toNumber(s string) float64 {
	s = strings.TrimSpace(s)
	end := 0
	for end < min(len(s), numberMax) && strings.IndexByte("0123456789.-+eE", s[end]) >= 0 {
		end++
	}
	for ; end > 0; end-- {
		if x, err := strconv.ParseFloat(s[:end], 64); err == nil {
			return x
		}
	}
	return 0
}

func (v *value) asNumber(c *context) float64 {
	switch v.kind {
	case numberValue:
		return v.number
	case booleanValue:
		if v.boolean {
			return 1
		}
		return 0
	}
	return toNumber(v.asString(c))
}

func (v *value) asBoolean() bool {
	switch v.kind {
	case nodeSetValue:
		return len(v.nodes) > 0
	case numberValue:
		return v.number != 0
	case booleanValue:
		return v.boolean
	}
	return v.text != ""
}

// asPosition rounds the value to an integer.
func (v *value) asPosition(c *context) int {
	return int(max(min(math.RoundToEven(v.asNumber(c)), math.MaxInt32), math.MinInt32))
}
