package xpath

import (
	"math"
	"strings"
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
	"round":    {1, 1, rounded(math.RoundToEven)},
	"number": {0, 1, func(c *context, args []value) value {
		return ofNumber(toNumber(textOf(c, args)))
	}},
	"string-length": {0, 1, func(c *context, args []value) value {
		return ofNumber(float64(c.Length([]byte(textOf(c, args)))))
	}},
	"concat": {2, 255, func(c *context, args []value) value {
		var b strings.Builder
		for i := range args {
			if text := args[i].asString(c); c.spend(len(text)) {
				b.WriteString(text)
			}
		}
		return ofString(b.String())
	}},
	"contains": {2, 2, func(c *context, args []value) value {
		return ofBoolean(c.Contains(args[0].asString(c), args[1].asString(c)))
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
		return c.joinTexts(c.node)
	}
	return args[0].asString(c)
}

func sum(c *context, args []value) value {
	total := 0.0
	for _, n := range c.textsOf(args[0].nodes) {
		total += toNumber(string(c.name(n)))
	}
	return ofNumber(total)
}

func rounded(how func(float64) float64) func(*context, []value) value {
	return func(c *context, args []value) value { return ofNumber(how(args[0].asNumber(c))) }
}

// substring counts positions as SQL's SUBSTRING does: a negative position is relative to the end.
func substring(c *context, args []value) value {
	text, start := []byte(args[0].asString(c)), args[1].asPosition(c)
	if start < 0 {
		start += c.Length(text) + 1
	}
	if start < 1 {
		return ofString("")
	}
	text = c.skipCharacters(text, start-1)
	if len(args) > 2 {
		text = text[:len(text)-len(c.skipCharacters(text, args[2].asPosition(c)))]
	}
	return ofString(string(text))
}

func (e *Environment) skipCharacters(text []byte, n int) []byte {
	for ; n > 0 && len(text) > 0; n-- {
		text = text[len(e.FirstCharacter(text)):]
	}
	return text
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
			if computed[i] = arg(c); computed[i].kind == nullValue {
				return null
			}
		}
		return f.run(c, computed)
	}, true
}
