package lua

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// newBoundedState returns a State with low time and memory limits.
func newBoundedState() *State {
	polls := 0
	return NewState(Config{MemoryLimit: func() int { return 0 }, Poll: func() error {
		if polls++; polls > 3 {
			return errors.New("out of time")
		}
		return nil
	}})
}

// FuzzCompile compiles and runs any text. Nothing may panic, and the memory accounting must balance afterwards.
func FuzzCompile(f *testing.F) {
	for _, seed := range []string{
		workload,
		`local a, b = ... a, b = b, a or not b and 1 return a < 2, -a, #"x", a .. b .. [==[x]==]`,
		`local t = {1, nil, x = 2; [3] = ..., f = function(self, ...) return arg.n end} t.x, t[1] = t:f(1, 2) --[[ c ]]`,
		`repeat local x = 1 local function f() x = x + 1 end if x then break elseif f then f() else end until x while nil do end`,
		`for k, v in next, {1, a = 2} do for i = 10, 1, -0x3 do do local _ = function() return k, i end end end end`,
		`local co = coroutine.wrap(function(...) return coroutine.yield(...) end) co(1) co(2) collectgarbage() xpcall(co, tostring)`,
		`local m = {__index = rawget, __call = select, __concat = type, __lt = rawequal, __mode = "kv"} local t = setmetatable({{}}, m) return t(1), t .. 1, t <= t`,
		`function string.a.b:c() end return loadstring("return 'a\\n\\065'")(), unpack({}, 1, 3), table.remove({1}), ("%q%5.1e"):format(1, 2), getfenv(1)`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := Compile(text, "=test"); err != nil {
			return
		}
		s := newBoundedState()
		run(s, text)
		if s.top != 0 || len(s.frames) != 0 || s.depth != 0 || len(s.open) != 0 || s.bufferedBytes != 0 {
			t.Fatalf("left over: top %d, %d frames, depth %d, %d open upvalues", s.top, len(s.frames), s.depth, len(s.open))
		}
		s.globals, s.stringMeta = nil, nil
		s.Shrink()
		if empty := emptyBytes(); s.MemoryBytes() != empty {
			t.Fatalf("%d bytes are counted, want %d", s.MemoryBytes(), empty)
		}
	})
}

// emptyBytes returns the size of a State without libraries.
func emptyBytes() int {
	n := coroutineBytes + initialStack*valueBytes
	for _, text := range append(nameTexts[:], typeNames[:]...) {
		n += stringBytes + nodeCount(len(text))
	}
	return n
}

// regularPattern matches the Lua patterns that become equivalent regular expressions when "-" is replaced by "*?".
var regularPattern = regexp.MustCompile(`^\^?(([a-z.]|\[\^?[a-z]+\])[-*+?]?)*\$?$`)

// FuzzPattern passes arbitrary patterns to string.find, match, gmatch and gsub. They must agree with each other, and
// with package regexp where the notations are the same.
func FuzzPattern(f *testing.F) {
	for _, seed := range [][2]string{
		{"hello world", "(%w+) ()(%w-)$"}, {"f(a(b))c", "%b()%f[%a]"}, {"abab", "^(a.)%1"}, {"a]-", "[]%a-]*[^%s%]]?"}, {"aab", "a-[^c]+b?"}, {"", "(("}, {"x", "[a-"},
	} {
		f.Add(seed[0], seed[1])
	}
	chunk, err := Compile(`
		local text, pattern = ...
		pcall(function() for _ in text:gmatch(pattern) do end end)
		pcall(string.gsub, text, pattern, "%1%0")
		local ok, first, last, capture = pcall(string.find, text, pattern)
		if not ok or not pattern:find("[%^$*+?.(%[%%-]") then return "" end
		assert(text:match(pattern) == (capture or first and text:sub(first, last)), "match differs from find")
		local same, count = text:gsub(pattern, "%0", 1)
		assert(same == text and count == (first and 1 or 0), "gsub differs from find")
		return first and (first - 1) .. " " .. last or "none"`, "=test")
	if err != nil {
		f.Fatal(err)
	}
	polls := 0
	s := NewState(Config{Poll: func() error {
		if polls++; polls > 20 {
			return errors.New("out of time")
		}
		return nil
	}})
	check := s.Pin(s.Load(chunk, s.Globals()))
	f.Fuzz(func(t *testing.T, text, pattern string) {
		polls = 0
		s.Push(check)
		s.Push(s.NewString(text))
		s.Push(s.NewString(pattern))
		ok := s.ProtectedCall(2, 1, nil)
		have := string(s.Bytes(s.Pop()))
		if !ok && have != "out of time" {
			t.Fatal(have)
		}
		if !ok || have == "" || !regularPattern.MatchString(pattern) || strings.ContainsFunc(text, func(r rune) bool { return r > 127 }) {
			return
		}
		want := "none"
		if at := regexp.MustCompile("(?s)" + strings.ReplaceAll(pattern, "-", "*?")).FindStringIndex(text); at != nil {
			want = strconv.Itoa(at[0]) + " " + strconv.Itoa(at[1])
		}
		if have != want {
			t.Fatalf("found at %s, want %s", have, want)
		}
	})
}
