package script

import (
	"bytes"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// fuzzHost runs no commands, and fails the test if the interpreter panics.
type fuzzHost struct {
	Host
	t *testing.T
}

func (h fuzzHost) Log(_ int, text string) { h.t.Error(text) }
func (fuzzHost) Poll() error              { return nil }
func (fuzzHost) MemoryLimit() int         { return 64 << 20 }

// newChecker returns a function that runs a script with arguments, and fails the test if the script raises an error.
func newChecker(f *testing.F, text string) func(t *testing.T, args ...[]byte) {
	script, err := Compile(text)
	if err != nil {
		f.Fatal(err)
	}
	m := NewMachine()
	return func(t *testing.T, args ...[]byte) {
		var c command.Call
		if m.Run(&c, fuzzHost{t: t}, script, nil, args); bytes.HasPrefix(c.Buf, []byte("-")) {
			t.Errorf("%q: %s", args, c.Buf)
		}
	}
}

// FuzzMessagePack checks that any successfully unpacked value keeps its size when it is packed, unpacked and packed
// again.
func FuzzMessagePack(f *testing.F) {
	for _, seed := range []string{
		"\x93\x01\xa1a\xc0", "\x82\x01\x02\xa1k\x91\xc3", "\xcb\x3f\xf0\x00\x00\x00\x00\x00\x01\xd3\xff\xff\xff\xff\x00\x00\x00\x00",
		"\xdd\xff\xff\xff\xff", "\xdb\x7f\xff\xff\xff", "\x81\xce\x03\xd1\xd1\xd1\x01", "\xcb\xff\xff\xff\xfb\xff\xff\xff\xfe",
	} {
		f.Add(seed)
	}
	check := newChecker(f, `
		local function repack(text) return cmsgpack.pack(cmsgpack.unpack(text)) end
		local ok, once = pcall(repack, ARGV[1])
		if ok and not once:find("\192") then -- a nil in a table is gone the next time
			assert(#repack(once) == #once)
		end`)
	f.Fuzz(func(t *testing.T, in string) { check(t, []byte(in)) })
}

// FuzzStruct checks that the values that a format has unpacked can be packed and unpacked again.
func FuzzStruct(f *testing.F) {
	for _, seed := range [][2]string{{">I2hs", "\x01\x02\x03\x04ab\x00"}, {"!8bdxc3", "\x01aaaaaaaaaaaaaaaaaaaaaaa"}, {"bc0", "\x02ab"}, {"i32", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"}, {"!3", ""}, {"c2147483647", "a"}} {
		f.Add(seed[0], seed[1])
	}
	check := newChecker(f, `
		local format = ARGV[1]
		pcall(struct.size, format)
		local values = {pcall(struct.unpack, format, ARGV[2])}
		if values[1] and not format:find("c0") then -- c0 consumes the value before it
			assert(#{struct.unpack(format, struct.pack(format, unpack(values, 2, #values - 1)))} == #values - 1)
		end`)
	f.Fuzz(func(t *testing.T, format, data string) { check(t, []byte(format), []byte(data)) })
}

// FuzzJSON checks that, if a text can be decoded and encoded, the result keeps its size in a second round trip.
func FuzzJSON(f *testing.F) {
	for _, seed := range []string{`{"a":[1,2.5e3,null,true],"b":"\u00e9\ud83d\ude00\n"}`, `[[[[`, `-0x1p3`, `"\u12`, `"\`, `nan`} {
		f.Add(seed)
	}
	check := newChecker(f, `
		local function recode(text) return cjson.encode(cjson.decode(text)) end
		local ok, once = pcall(recode, ARGV[1])
		assert(not ok or #recode(once) == #once)`)
	f.Fuzz(func(t *testing.T, in string) { check(t, []byte(in)) })
}
