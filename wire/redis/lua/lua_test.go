package lua

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/alloctest"
)

// run runs a text, and returns its first result or its error as a string.
func run(s *State, text string) (result string, ok bool) {
	chunk, err := Compile(text, "=test")
	if err != nil {
		return err.Error(), false
	}
	thrown, failed := s.Protect(func() {
		s.Push(s.Load(chunk, s.Globals()))
		ok = s.ProtectedCall(0, 1, nil)
		if v := s.Pop(); v.IsText() {
			result = string(s.AppendText(nil, v))
		}
	})
	if failed {
		return string(s.Bytes(thrown)), false
	}
	return result, ok
}

// TestPrograms runs the programs in testdata: as they are, with a collection after every step,
// and in Lua 5.1 if that is installed.
func TestPrograms(t *testing.T) {
	names, err := filepath.Glob("testdata/*.lua")
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(filepath.Base(name), func(t *testing.T) {
			if result, ok := run(NewState(Config{}), string(text)); !ok {
				t.Error(result)
			}
		})
		t.Run(filepath.Base(name)+"/collecting", func(t *testing.T) {
			var s *State
			s = NewState(Config{Poll: func() error {
				s.thresholdBytes, s.budget = 0, 1
				return nil
			}})
			s.budget = 1
			if result, ok := run(s, "small = true "+string(text)); !ok {
				t.Error(result)
			}
		})
		t.Run(filepath.Base(name)+"/lua5.1", func(t *testing.T) {
			if _, err := exec.LookPath("lua5.1"); err != nil {
				t.Skip("lua5.1 is not installed")
			}
			if out, err := exec.Command("lua5.1", name).CombinedOutput(); err != nil {
				t.Errorf("%s", out)
			}
		})
	}
}

// This case is not in testdata, because Lua 5.1 with glibc gives 1.e+02.
func TestFormatKeepsZerosAfterRounding(t *testing.T) {
	if got, _ := run(NewState(Config{}), `return ("%#.2g"):format(99.9)`); got != "1.0e+02" {
		t.Errorf("got %s", got)
	}
}

func TestLimits(t *testing.T) {
	s := NewState(Config{MemoryLimit: func() int { return 0 }})
	for _, c := range [][2]string{
		{"return " + strings.Repeat("{", 1e6), "too many syntax levels"},
		{"return " + strings.Repeat("(", 1e6), "too many syntax levels"},
		{"return " + strings.Repeat("- ", 1e6), "too many syntax levels"},
		{"return " + strings.Repeat("2^", 1e6), "too many syntax levels"},
		{strings.Repeat("do ", 1e6), "too many syntax levels"},
		{strings.Repeat("local a ", 201), "main function has more than 200 local variables"},
		{"a" + strings.Repeat(",a", 300) + "=1", "variables in assignment"},
		{"f(1" + strings.Repeat(",1", 300) + ")", "function or expression too complex"},
		{`string.find("a", ("("):rep(1e6))`, "too many captures"},
		{`string.find(("a"):rep(1e5), ("a?"):rep(1e5))`, "pattern too complex"},
		{"local function f() return 1 + f() end f()", "stack overflow"},
		{"local function f() error(select(2, pcall(f)), 0) end f()", "C stack overflow"},
		{"local function f() coroutine.wrap(f)() end f()", "C stack overflow"},
		{"return setmetatable({}, {__index = function(t, k) return t[k] end}).x", "C stack overflow"},
		{"local t = {} return setmetatable(t, {__index = t}).x", "loop in gettable"},
		{"error(select(2, xpcall(error, error)), 0)", "error in error handling"},
		{"unpack({}, 1, 2^31)", "too many results to unpack"},
		{"unpack({}, -2^63, 2^62)", "too many results to unpack"},
		{"local t = {} for i = 1, 1e9 do t[i] = i end", "not enough memory"},
		{"local t while true do t = {t} end", "not enough memory"},
		{"local s = 'x' while true do s = s .. s end", "not enough memory"},
		{"return ('x'):rep(2^62)", "not enough memory"},
		{"local s = ('x'):rep(1e5) return s:gsub('.', s)", "not enough memory"},
		{"local s = ('x'):rep(1e5) return s:gsub('.+', ('%0'):rep(1e5))", "not enough memory"},
		{"local t = {} for i = 1, 1e4 do t[i] = '' end return table.concat(t, ('x'):rep(1e6))", "not enough memory"},
		{"local t = {} while true do t[#t + 1] = coroutine.create(function() end) end", "not enough memory"},
		{"local function f(...) return f(1, 2, 3, 4, ...) + 1 end f()", "not enough memory"},
		{"local s = ('-'):rep(1e6) return load(function() return s end)", "not enough memory"},
	} {
		if result, ok := run(s, c[0]); ok || !strings.Contains(result, c[1]) {
			t.Errorf("%.60s: %.200s, want the error %q", c[0], result, c[1])
		}
		if s.Trim(); s.MemoryBytes() > trimBytes {
			t.Errorf("%.60s leaves %d bytes", c[0], s.MemoryBytes())
		}
	}
}

// TestLongChains checks that long but flat code compiles in linear time and without deep recursion.
func TestLongChains(t *testing.T) {
	const n = 100_000
	for _, text := range []string{
		"local a = 0 return 7" + strings.Repeat("+a", n),
		"local a return a" + strings.Repeat(" or a", n) + " or 7",
		"local a = {7} a.a = a return a" + strings.Repeat(".a", n) + "[1]",
		"local a = 1 if a == 0 then" + strings.Repeat(" elseif a == 0 then", n) + " else return 7 end",
		"return ({" + strings.Repeat("7,", n) + "})[99999]",
	} {
		if result, _ := run(NewState(Config{}), text); result != "7" {
			t.Errorf("%.60s: %s", text, result)
		}
	}
}

// TestPollEndsEveryLoop checks that neither pcall nor a coroutine keeps a program alive after Poll has failed.
func TestPollEndsEveryLoop(t *testing.T) {
	polls := 0
	s := NewState(Config{Poll: func() error {
		if polls++; polls%3 == 0 {
			return errors.New("stopped")
		}
		return nil
	}})
	for _, text := range []string{
		"while true do end",
		"repeat until false",
		"for i = 1, 2, 0 do end for i = 1, math.huge do end",
		"for _ in math.abs, 1 do end",
		"local function f() return f() end f()",
		"while true do pcall(function() while true do end end) end",
		"while true do xpcall(error, function() while true do end end) end",
		"while true do coroutine.resume(coroutine.create(function() while true do end end)) end",
		"string.find(('a'):rep(100), ('a*'):rep(100) .. 'b')",
		"string.find(('('):rep(1e6), '%b()')",
		"table.insert({}, -2^50, 1)",
	} {
		if result, ok := run(s, text); ok || result != "stopped" {
			t.Errorf("%s: %s", text, result)
		}
		if result, _ := run(s, "return select(2, pcall(error, 'usable'))"); result != "usable" {
			t.Errorf("after %s: %s", text, result)
		}
	}
}

// TestGarbageIsFreed checks that a long program with few live objects stays small, and that the counted bytes return to
// their initial value.
func TestGarbageIsFreed(t *testing.T) {
	s := NewState(Config{})
	s.Shrink()
	before := s.MemoryBytes()
	result, _ := run(s, `
		local most = 0
		for i = 1, 20000 do
			local t = {i, "text" .. i, [i] = function() return i end, co = coroutine.wrap(function() coroutine.yield(i) end)}
			t.co()
			if i % 100 == 0 then loadstring("return " .. i) end
			most = math.max(most, collectgarbage("count"))
		end
		return most < 1024 and "small" or most`)
	if result != "small" {
		t.Errorf("the heap grew to %s KB", result)
	}
	if s.Shrink(); s.MemoryBytes() != before {
		t.Errorf("%d bytes are counted, and %d were at the start", s.MemoryBytes(), before)
	}
}

const workload = `
	local function fib(n) if n < 2 then return n end return fib(n - 1) + fib(n - 2) end
	local t, sum, words = {}, fib(12), {}
	for i = 1, 500 do t[i] = i * 7919 % 1009 end
	for _, v in ipairs(t) do sum = sum + v % 7 * 2.5 end
	for i = 1, 50 do words[i] = {name = "item" .. i, rank = t[i]} end
	table.sort(words, function(a, b) return a.rank < b.rank end)
	for _, w in pairs(words) do sum = sum + #w.name:upper() + tonumber(w.name:match("%d+")) end
	for word in ("a b c"):gmatch("%a") do sum = sum + #string.format("%5.2f %s", sum, word:gsub(".", "%0%0")) end
	return sum + select("#", pcall(fib, 2))`

// load returns a function that runs the given Lua source.
func load(t testing.TB, text string) func() {
	s := NewState(Config{})
	chunk, err := Compile(text, "=test")
	if err != nil {
		t.Fatal(err)
	}
	f := s.Pin(s.Load(chunk, s.Globals()))
	return func() {
		if s.Push(f); !s.ProtectedCall(0, 0, nil) {
			t.Fatalf("%s", s.Bytes(s.Pop()))
		}
	}
}

func TestNoAllocations(t *testing.T) {
	call := load(t, workload)
	many := func() { // over several collections
		for range 20 {
			call()
		}
	}
	many()
	many()
	alloctest.Zero(t, "a program that has run before", many)
}

func BenchmarkWorkload(b *testing.B) {
	for call := load(b, workload); b.Loop(); {
		call()
	}
}
