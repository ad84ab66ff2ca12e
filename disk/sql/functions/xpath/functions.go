package xpath

import (
	"math"
	"strings"
	"unicode/utf8"
)

// A function is an XPath function, with the number of arguments that it takes.
type function struct {
	min, max int
	run      func(c *context, args []value) value
}

var functions = map[string]function{
	"last":     {0, 1, func(c *context, args []value) value { return ofNumber(float64(count(c, args))) }},
	"position": {0, 0, func(c *context, _ []value) value { return ofNumber(float64(c.position)) }},
	"count":    {1, 1, func(c *context, args []value) value { return ofNumber(float64(len(args[0].nodes))) }},
	"true":     {0, 0, func(*context, []value) value { return ofBoolean(true) }},
	"false":    {0, 0, func(*context, []value) value { return ofBoolean(false) }},
	"not":      {1, 1, func(_ *context, args []value) value { return ofBoolean(!args[0].asBoolean()) }},
	"boolean":  {1, 1, func(_ *context, args []value) value { return ofBoolean(args[0].asBoolean()) }},
	"sum":      {1, 1, sum},
	"floor":    {1, 1, rounded(math.Floor)},
	"ceiling":  {1, 1, rounded(math.Ceil)},
	"round":    {1, 1, rounded(math.Round)},
	"number": {0, 1, func(c *context, args []value) value {
		return ofNumber(toNumber(textOf(c, args)))
	}},
	"string-length": {0, 1, func(c *context, args []value) value {
		return ofNumber(float64(utf8.RuneCountInString(textOf(c, args))))
	}},
	"concat": {2, 255, func(c *context, args []value) value {
		var b strings.Builder
		for i := range args {
			if text := args[i].asString(c.Document); c.spend(len(text)) {
				b.WriteString(text)
			}
		}
		return ofString(b.String())
	}},
	"contains": {2, 2, func(c *context, args []value) value {
		return ofBoolean(c.Contains(args[0].asString(c.Document), args[1].asString(c.Document)))
	}},
	"substring": {2, 3, substring},
}

func count(c *context, args []value) int {
	if len(args) > 0 {
		return len(args[0].nodes)
	}
	return c.size
}

// textOf returns the argument's text or, without an argument, the text of the context node.
func textOf(c *context, args []value) string {
	if len(args) == 0 {
		return c.value(c.node)
	}
	return args[0].asString(c.Document)
}

func sum(c *context, args []value) value {
	total := 0.0
	for _, n := range args[0].nodes {
		total += toNumber(c.value(n))
	}
	return ofNumber(total)
}

func rounded(how func(float64) float64) func(*context, []value) value {
	return func(c *context, args []value) value { return ofNumber(how(args[0].asNumber(c.Document))) }
}

func substring(c *context, args []value) value {
	letters := []rune(args[0].asString(c.Document))
	start := max(int(args[1].asNumber(c.Document)), 1) - 1
	end := len(letters)
	if len(args) > 2 {
		end = min(end, start+int(args[2].asNumber(c.Document)))
	}
	if start >= end {
		return ofString("")
	}
	return ofString(string(letters[start:end]))
}

func (p *parser) parseCall(f function) (expression, bool) {
	p.next()
	p.next()
	var args []expression
	for p.token != ")" {
		if len(args) > 0 {
			if _, more := p.accept(","); !more {
				return nil, false
			}
		}
		arg, ok := p.parseOr()
		if !ok {
			return nil, false
		}
		args = append(args, arg)
	}
	p.next()
	if len(args) < f.min || len(args) > f.max {
		return nil, false
	}
	return func(c *context) value {
		computed := make([]value, len(args))
		for i, arg := range args {
			computed[i] = arg(c)
		}
		return f.run(c, computed)
	}, true
}
