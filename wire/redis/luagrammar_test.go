package redis

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
)

// luaPrelude begins every random program. The program reports values with the function `out`, which shows no addresses
// and does not depend on the order of hash keys. Every function call and loop iteration decrements a fuel counter, so
// the program terminates before it reaches the limit on nested calls.
const luaPrelude = `collectgarbage("stop") math.randomseed(7)
local log, fuel, ours = {}, 0, ARGV[1] == "panda"
local function burn() fuel = fuel - 1 if fuel < 0 then error("out of fuel") end if ours and fuel % 32 == 0 then collectgarbage() end end
local function show(v, depth)
  if type(v) == "number" then return v ~= v and "nan" or string.format("%.17g", v) end
  if type(v) == "string" then return "'" .. v .. "'" end
  if type(v) ~= "table" or depth > 2 then return type(v) == "boolean" and tostring(v) or type(v) end
  if depth > 0 and #v > 24 then return "{#" .. #v .. "}" end -- a long table may contain itself many times
  local parts = {}
  for key, item in pairs(v) do parts[#parts + 1] = show(key == 0 and 0 or key, 3) .. "=" .. show(item, depth + 1) end
  table.sort(parts)
  return "{#" .. #v .. " " .. table.concat(parts, ",") .. "}"
end
local function out(...) local parts = {} for i = 1, select("#", ...) do parts[i] = show((select(i, ...)), 0) end log[#log + 1] = table.concat(parts, " ") end
local function cut(v) return type(v) == "string" and v:sub(1, 40) or v end
local function flat(v) return type(v) == "table" and "table" or cut(v) end -- a cyclic table takes hours to pack, and a string could keep growing
local function size(v, seen)
  if type(v) == "string" then return #v end
  if type(v) ~= "table" or seen[v] then return 1 end
  seen[v] = true
  local sum = 1
  for key, item in pairs(v) do
    if type(key) == "number" and key >= 2^31 then return math.huge end -- Redis's cjson can drop such a key
    sum = sum + size(item, seen)
    if sum > 1000 then break end
  end
  seen[v] = nil -- cjson writes a shared table once for each reference
  return sum
end
local function json(v) return size(v, {}) > 1000 and type(v) or v end -- repeated encoding doubles the backslashes
local function text(v) return (type(v) == "table" or type(v) == "function") and type(v) or v ~= v and "nan" or tostring(v) end
local function join(...) return (table.concat(...):gsub("%-nan", "nan")) end -- the sign depends on the order of operands in C
local function trim(ok, ...) if ok then return ok, ... end return ok, (...) end -- Redis adds a nil after an error that is a table
local pcall = (function(pcall) return function(...) return trim(pcall(...)) end end)(pcall)
local function round(v) return tonumber(string.format("%.9g", v)) end -- C's pow is not always rounded correctly
local function id(...) return ... end
local function op(name) return function(a, b) out(name, type(a), type(b)) return #log % 3 end end
local meta = {__add = op"add", __sub = op"sub", __mul = op"mul", __div = op"div", __mod = op"mod", __pow = op"pow", __unm = op"unm",
  __concat = op"concat", __call = op"call", __lt = function(a, b) return #a < #b end, __eq = function(a, b) return #a == #b end}
local metas = {meta, {__index = {x = 5, 10, 20}}, {__index = op"index", __newindex = op"newindex"}, {__le = op"le", __metatable = 1}}
`

// luaKind is the type that a variable or an expression usually has.
type luaKind int

const (
	luaNumber luaKind = iota
	luaString
	luaTable
	luaFunction
	luaAny
)

type luaVariable struct {
	name  string
	kind  luaKind
	fixed bool // a loop's counter, which must not be assigned
}

// luaGrammar writes random Lua programs. In its templates, a $ followed by a letter is a placeholder for generated
// code; see expand.
type luaGrammar struct {
	*rand.Rand
	scope   []luaVariable
	names   int
	depth   int // the nesting depth of expressions
	nesting int // the nesting depth of blocks
	inLoop  bool
	vararg  bool
}

func newLuaGrammar(seed uint64) *luaGrammar {
	return &luaGrammar{Rand: rand.New(rand.NewPCG(seed, 51))}
}

func (g *luaGrammar) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

// The method `one` expands one of the templates.
func (g *luaGrammar) one(templates ...string) string {
	var b strings.Builder
	for rest := g.pick(templates...); ; {
		before, after, found := strings.Cut(rest, "$")
		if b.WriteString(before); !found {
			return b.String()
		}
		b.WriteString(g.expand(after[0]))
		rest = after[1:]
	}
}

func (g *luaGrammar) expand(letter byte) string {
	if kind := strings.IndexByte("nstfa", letter); kind >= 0 {
		return g.expression(luaKind(kind))
	}
	if kind := strings.IndexByte("NSTFA", letter); kind >= 0 {
		return g.variable(luaKind(kind), false)
	}
	switch letter {
	case 'i': // a small index
		if g.IntN(6) == 0 {
			return g.pick("0", "-1", "-3", "17", "33", "2.5", `"2"`, "100")
		}
		return strconv.Itoa(1 + g.IntN(9))
	case 'k':
		return g.one("$i", "$i", "$i", `"x"`, `"y"`, "#$T + 1", "#$T", "cut($s)", "true")
	case 'c':
		return g.condition()
	case 'l':
		return g.list()
	case 'p':
		return g.pattern()
	case 'd':
		return g.directive()
	case 'r':
		return g.results()
	case 'b':
		return g.block()
	}
	panic("no part " + string(letter))
}

func (g *luaGrammar) program() string {
	body := g.declare(luaNumber, "3") + g.declare(luaNumber, "-7.5") + g.declare(luaString, `"hello world 42"`) + g.declare(luaString, `"10"`) +
		g.declare(luaTable, "{3, 1, 2}") + g.declare(luaTable, "{}") + g.declare(luaFunction, "id")
	for range 6 + g.IntN(10) {
		body += "fuel = 150 out(pcall(" + g.function("") + "))\n"
	}
	for _, v := range g.scope {
		body += "out(" + v.name + ")\n"
	}
	return luaPrelude + body + "return log"
}

func (g *luaGrammar) newName(kind luaKind) string {
	g.names++
	return string("nstfa"[kind]) + strconv.Itoa(g.names)
}

func (g *luaGrammar) declare(kind luaKind, value string) string {
	name := g.newName(kind)
	g.scope = append(g.scope, luaVariable{name: name, kind: kind})
	return "local " + name + " = " + value + "\n"
}

func (g *luaGrammar) variable(kind luaKind, assigned bool) string {
	for {
		if v := g.scope[g.IntN(len(g.scope))]; (v.kind == kind || kind == luaAny) && !(assigned && v.fixed) {
			return v.name
		}
	}
}

func (g *luaGrammar) expression(kind luaKind) string {
	if g.IntN(60) == 0 { // a wrong type now and then
		return g.one("$A", "id(nil)", "$T.z", "id(true)", "$T[$i]")
	}
	g.depth++
	defer func() { g.depth-- }()
	leaf := g.depth > 4 || g.IntN(3) == 0
	switch kind {
	case luaNumber:
		return g.number(leaf)
	case luaString:
		return g.text(leaf)
	case luaTable:
		if leaf {
			return g.variable(luaTable, false)
		}
		return g.one("{$l}", "{$l}", "{$l, x = cut($a); [$k] = cut($a)}", "{$r}", "{$i, $i, nil, $i, $i, nil, nil, $i}", "{[1] = 1, [2] = 2, [$i] = 3, $i}",
			"{$i, $i, $i, $i, $i, $i, $i, $i, $i, $i, $i, $i, $i, $i, $i, nil, $i, $r}", "setmetatable({$l}, metas[$i % 5])", "($c and $t or id($t))", "{}")
	case luaFunction:
		if leaf || g.nesting > 3 {
			return g.variable(luaFunction, false)
		}
		return g.function(g.pick("", "a", "aa", "ns", "a.", "."))
	}
	if leaf {
		return g.one("$A", "$A", "nil", "true", "false", "$i", "$T[$k]", "$T.x")
	}
	return g.one("$n", "$n", "$s", "$s", "$t", "$f", "$c", "($r)", "$a and $a", "$a or $a", "($a and $a or $a)", "($a or $a) and $a", "($t)[$k]")
}

func (g *luaGrammar) number(leaf bool) string {
	if leaf {
		return g.one("$N", "$N", "$N", "$N", "$i", "$i", "#$T", "#$S", "0.1", "1e15", "0xff", "2^53", "-2.75", "1e308", "3e-5", "123456789012345678", "7 / 3", `"010"`, `" 0x1F "`, `"1e2"`)
	}
	if g.IntN(2) == 0 {
		// Lua 5.1 in C keeps 0 and -0 in one constant, so no constant expression may give -0.
		operator := g.pick(" + ", " - ", " * ", " / ", " % ", " + ", " - ", " * ")
		left, right := g.expand('n'), g.expand('n')
		if isLuaConstant(left) && isLuaConstant(right) {
			right = g.expand('N')
		}
		return fmt.Sprintf(g.pick("(%s%s%s)", "(%s%s%s)", "id(%s%s%s)"), left, operator, right)
	}
	return g.one("- $N", "-id($n)", "round($N ^ $i)", "round(-2 ^ - $N)", "$N + $N * $i - $N % $i", "math.floor($n)", "math.ceil($n)", "math.abs($n)", "math.max($n, $n, $n)", "math.min($n, $n)",
		"math.fmod($n, 1 * id($n))", "(math.modf($n))", "math.sqrt(math.abs($n))", "math.ldexp($n, $i)", "(math.frexp($n))", "math.random($i)", "math.random($i, 1000)", "math.random()",
		"math.floor(math.log10(10 ^ id($i)))", "(tonumber($s) or $N)", `(tonumber($s, 16) or $N)`, `(tonumber(text($n)) or $N)`, "#($s)", "#($t)", "table.maxn($t)",
		"select('#', $r)", "($c and $n or $N + 0)", "(string.byte($s, $i) or $N)", "(string.find($s, $p) or $N)", "bit.band($n, $n)", "bit.bxor($n, $n)", "bit.lshift($n, $i)", "bit.arshift($n, $i)")
}

var luaVariablePart = regexp.MustCompile(`[nstfa][0-9]|[a-z]{2}|"`)

func isLuaConstant(text string) bool {
	return !luaVariablePart.MatchString(strings.ReplaceAll(text, "0xff", ""))
}

func (g *luaGrammar) text(leaf bool) string {
	if leaf {
		return g.one("$S", "$S", "$S", `""`, `"a"`, `"abc abd"`, `'x=1, y=22'`, `"\233\200a\n"`, `[[(a(b)c) [d] ]]`, `"12.5"`, `"-3"`, `"A-b_C.d"`, `"\t 5 "`, `"%d\"\\"`)
	}
	return g.one("$s .. $s", "$s .. text($n) .. $s", "$S .. $i .. $S .. #$T", "($s .. $s) .. ($i .. $s)", "text($a)", "type($a)", "string.sub($s, $i)", "($s):sub($i, $i)", "$S:upper()",
		"string.lower($s)", "$S:reverse()", "string.rep($s, $i % 4)", "string.char(65 + $i, 97)", "$d", "$d", "(string.gsub($s, $p, $s .. '!'))", `($S:gsub($p, "<%0|%1>", $i))`,
		"(string.gsub($s, $p, $T))", "(string.gsub($s, $p, text))", "(string.match($s, $p) or $S)", "join($t, $s)", "join($T, ',', $i, $i)", "($c and $s or id($s))",
		"bit.tohex($n)", "cjson.encode({json($n), json($s), {k = json($c)}})", "redis.sha1hex($s)")
}

func (g *luaGrammar) condition() string {
	if g.depth++; g.depth > 5 {
		g.depth--
		return g.one("$A", "$N < $i", "$i <= $N", "$A == nil")
	}
	defer func() { g.depth-- }()
	comparison := g.pick(" < ", " <= ", " > ", " >= ", " == ", " ~= ")
	return g.one("(0 + $n"+comparison+"$N)", "($N"+comparison+"$n)", "($n"+comparison+"$N)", "($s"+comparison+"$s)", "(($a) == ($a))", "(($a) ~= $A)", "not $c", "not ($a)", "not $A",
		"($c and $c)", "($c or $c)", "($c and $c or not $c)", "not ($c or $c and $A)", "$A", "rawequal($a, $a)", "($T == $T)", "(#$T > 2 and $T"+comparison+"$T)")
}

func (g *luaGrammar) list() string {
	return g.one("cut($a)", "$n, cut($s)", "$n, $n, $n", "cut($a), $r", "$A, nil, $A, $c", "$i, $i, $i, $i, $i")
}

// results returns an expression with any number of values. Their size is bounded, because a recursive call or a loop can
// feed them back into the same expression.
func (g *luaGrammar) results() string {
	if g.depth++; g.depth > 5 {
		g.depth--
		return g.one("id()", "id($A, $i)")
	}
	defer func() { g.depth-- }()
	if g.vararg && g.IntN(2) == 0 {
		return g.one("...", "...", "select($i, ...)")
	}
	return g.one("$F($l)", "$F()", "id($l)", "unpack($T, 1, math.min(#$T, 20))", "unpack($T, $i, 5)", "pcall($f, $l)", "string.find(cut($s), $p, $i)", "string.match(cut($s), $p)",
		"$S:find($s, 1, true)", "string.byte($s, $i, $i)", "math.modf($n)", "table.remove($T)", "select(-1, $l)", "xpcall($f, text)", "cmsgpack.unpack(cmsgpack.pack(flat($n), flat($s), {flat($n), flat($c)}))",
		"cjson.decode(cjson.encode({json($n), json($s)}))", `struct.unpack(">i3<Hd", struct.pack(">i3<Hd", $i, $i, $n))`)
}

func (g *luaGrammar) pattern() string {
	pattern := g.pick("", "", "", "", "^")
	for range 1 + g.IntN(3) {
		item := g.pick("a", "l", ".", "%a", "%d", "%s", "%w", "%W", "%p", "%u", "%x", "[a-f]", "[^%s]", "[%w-_]", "[]a]", "[b-]", "%.", " ") + g.pick("", "", "*", "+", "-", "?")
		switch g.IntN(30) {
		case 0, 1, 2, 3, 4, 5, 6, 7:
			item = "(" + item + ")"
		case 8, 9, 10:
			item = g.pick("()", "%b()", "%f[%w]", "%f[%W]", "(.)%1", "((%a)%a)")
		case 11:
			item = g.pick("(", ")", "[", "%", "%2", "*", "[^", "%f", "%b(")
		}
		pattern += item
	}
	return `"` + pattern + g.pick("", "", "", "", "$") + `"`
}

// directive returns a call of string.format. NaNs are left out, since their sign depends on the order of operands.
func (g *luaGrammar) directive() string {
	verb := g.pick("d", "i", "u", "o", "x", "X", "e", "E", "f", "f", "g", "g", "G", "s", "s", "q")
	value := g.one("tonumber(text($n))", "$i", "text($N)")
	if verb == "s" || verb == "q" {
		value = g.expand('s')
	}
	flags := g.pick("", "", "-", "+", " ", "0", "#", "-0", "+0")
	if flags == "#" && (verb == "g" || verb == "G") {
		flags = "" // glibc drops digits that the C standard requires: it formats 99.9 with %#.2g as 1.e+02
	}
	return `string.format("<%` + flags + g.pick("", "", "3", "12") + g.pick("", "", ".", ".2", ".14") + verb + `>%%", ` + value + ")"
}

// function returns a function with a parameter for each letter of a signature; "." means "...".
func (g *luaGrammar) function(signature string) string {
	outer := *g
	g.inLoop, g.vararg, g.depth = false, false, g.depth/2
	var params []string
	for _, letter := range signature {
		if g.vararg = letter == '.'; g.vararg {
			params = append(params, "...")
			continue
		}
		kind := luaKind(strings.IndexRune("nstfa", letter))
		g.scope = append(g.scope, luaVariable{name: g.newName(kind), kind: kind})
		params = append(params, g.scope[len(g.scope)-1].name)
	}
	body := g.statements() + g.one("", "return $l\n", "return $r\n", "return cut($a)\n", "return $c and $A\n")
	g.scope, g.inLoop, g.vararg, g.depth = outer.scope, outer.inLoop, outer.vararg, outer.depth
	return "function(" + strings.Join(params, ", ") + ") burn()\n" + body + "end"
}

func (g *luaGrammar) statements() (text string) {
	g.nesting++
	for range 1 + g.IntN(max(1, 6-2*g.nesting)) {
		text += g.statement() + "\n"
	}
	g.nesting--
	return text
}

func (g *luaGrammar) block() string {
	scope := g.scope
	text := g.statements()
	if g.inLoop && g.IntN(5) == 0 {
		text += g.one("break\n", "if $c then break end\n")
	} else if g.IntN(20) == 0 {
		text += g.one("return $l\n")
	}
	g.scope = scope
	return "\n" + text
}

// value returns an expression that is safe to store: it cannot make a string grow without bound.
func (g *luaGrammar) value(kind luaKind) string {
	if kind == luaString || kind == luaAny {
		return "cut(" + g.expression(kind) + ")"
	}
	return g.expression(kind)
}

func (g *luaGrammar) statement() string {
	kind := luaKind(g.IntN(int(luaAny)))
	switch choice := g.IntN(20); {
	case choice < 2:
		return g.declare(kind, g.value(kind))
	case choice < 3:
		values := g.list()
		a, b := g.newName(luaAny), g.newName(luaAny)
		g.scope = append(g.scope, luaVariable{name: a, kind: luaAny}, luaVariable{name: b, kind: luaAny})
		return "local " + a + ", " + b + " = " + values
	case choice < 5:
		return g.variable(kind, true) + " = " + g.value(kind)
	case choice < 7:
		a, b, n, t := g.variable(kind, true), g.variable(kind, true), g.variable(luaNumber, true), g.variable(luaTable, true)
		if g.IntN(5) == 0 {
			return a + ", " + b + " = " + g.value(kind) + ", " + a + ", " + g.results()
		}
		return g.one(a+", "+b+" = "+b+", "+a, n+", "+t+"["+n+"] = $i, "+n, t+"["+n+"], "+n+" = "+n+", $i",
			t+".x, "+t+" = "+t+"[1], $t", a+", $T.y, $T[$i] = "+b, a+", $T.y = id("+b+", $i)", a+" = $c and "+b+" or "+a, a+" = "+b+" or "+a)
	case choice < 11:
		return g.one("$T[$k] = cut($a)", "$T[$i] = $n", "$T[$i] = nil", "$T[#$T] = nil", "$T.x = $c", "table.insert($T, cut($a))", "table.insert($T, $i, $n)", "out(table.remove($T, $i))",
			"table.sort($T)", "table.sort($T, function(a, b) return #text(a) > #text(b) end)", "rawset($T, $k, $i)", "for i = $i, $i * 3 do $T[i] = i % 5 end",
			"for i = 20, 1, -id($i) do burn() $T[i] = nil end", "$F($l)", "if $c then error(cut($s), $i % 4) end", "if $c then assert($a, cut($s)) end")
	case choice < 15 || g.nesting > 3:
		return g.one("out($a)", "out($a, $r)", "out($n, $n)", "out($s)", "out($c, $c)", "out($r)", "out($T)", "out(pcall(error, {$i}))")
	case choice < 17:
		return g.one("if $c then $b end", "if $c then $b else $b end", "if $a then $b elseif $c then $b else $b end", "do $b end")
	case choice < 18:
		return g.coroutine()
	}
	return g.loop()
}

func (g *luaGrammar) coroutine() string {
	body := strings.Replace(g.function("a."), "burn()", g.one("burn() out(coroutine.yield($A, ...)) for i = 1, $i % 3 do out(coroutine.yield(i)) end"), 1)
	if g.IntN(2) == 0 {
		return g.declare(luaFunction, "coroutine.wrap("+body+")")
	}
	return "do local co = coroutine.create(" + body + ")\n" + g.one("for i = 1, $i % 6 do out(coroutine.resume(co, $l)) out(coroutine.status(co)) end end")
}

func (g *luaGrammar) loop() string {
	scope, inLoop := g.scope, g.inLoop
	defer func() { g.scope, g.inLoop = scope, inLoop }()
	n, a := g.newName(luaNumber), g.newName(luaAny)
	head := g.one(strings.NewReplacer("@n", n, "@a", a).Replace(g.pick(
		"for @n = $i, $i do local @a = $A", "for @n = $i, 1, -2 do local @a", "for @n = 0.1, $N % 2, 0.3 do local @a = $c", "for @n, @a in ipairs($t) do",
		"for @a in string.gmatch(cut($s), $p) do local @n = #text(@a)", "for @n, @a in function(_, i) if i < 3 then return i + 1, $A end end, nil, 0 do",
		"local @n = 0 while @n < 4 and $c do @n = @n + 1 local @a = @n", "local @n = 0 repeat @n = @n + 1 local @a = $c")))
	g.scope, g.inLoop = append(g.scope, luaVariable{n, luaNumber, true}, luaVariable{name: a, kind: luaAny}), true
	capture := g.one("", "", "$T[$i] = function() "+a+" = not "+a+" return "+n+", "+a+" end", g.variable(luaFunction, true)+" = function() return "+n+", "+a+" end")
	tail := "end"
	if strings.HasPrefix(head, "local "+n+" = 0 repeat") {
		tail = g.one("until " + n + " > 3 or " + a + " and $c")
	}
	return "do " + head + "\nburn() " + capture + g.block() + tail + " end"
}
