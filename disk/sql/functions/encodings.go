package functions

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/base64"
	hexadecimal "encoding/hex"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// encodingFunctions lists the functions that convert between the binary and text forms of data, UUIDs and IP addresses.
var encodingFunctions = []builtin{
	{"to_base64", 1, 1, prepareToBase64, ofString(toBase64), flagLater},
	{"from_base64", 1, 1, prepareBytes(sameLength, true), ofString(fromBase64), flagLater},
	{"random_bytes", 1, 1, returnsBytes(randomBytesMax), randomBytes, flagLater | flagVolatile},
	{"uuid_to_bin", 1, 2, returnsBytes(uuidBytes), ofString(uuidToBin), flagLater},
	{"bin_to_uuid", 1, 2, returnsText(36), ofString(binToUUID), flagLater},
	{"is_uuid", 1, 1, returnsBoolean, testString(func(text []byte) bool { return parseUUID(text) != nil }), flagLater},
	{"inet6_aton", 1, 1, returnsBytes(16), ofString(inet6Aton), flagLater},
	{"inet6_ntoa", 1, 1, returnsText(39), ofString(inet6Ntoa), flagLater},
	{"is_ipv4", 1, 1, returnsBoolean, testString(func(text []byte) bool { return parseAddress(text).Is4() }), flagLater},
	{"is_ipv6", 1, 1, returnsBoolean, testString(func(text []byte) bool { return parseAddress(text).Is6() }), flagLater},
	{"is_ipv4_compat", 1, 1, returnsBoolean, testAddress(isIPv4Compatible), flagLater},
	{"is_ipv4_mapped", 1, 1, returnsBoolean, testAddress(isIPv4Mapped), flagLater},
	{"format_bytes", 1, 1, returnsText(12), formatInUnits(byteUnits, "%4d bytes"), flagLater},
	{"format_pico_time", 1, 1, returnsText(12), formatInUnits(picosecondUnits, "%3d ps"), flagLater},
}

func returnsBytes(length int) func(*Call, *eval.Session) error {
	return prepareBytes(func(int) int { return length }, true)
}

func returnsText(length int) func(*Call, *eval.Session) error {
	return func(c *Call, s *eval.Session) error {
		c.setStringType(length, connectionDerivation(s))
		c.typ.Nullable = true
		return nil
	}
}

func returnsBoolean(c *Call, _ *eval.Session) error {
	c.typ = *eval.ConditionType(c.Args...)
	return nil
}

// ofString returns a run function that gives NULL if the first argument is NULL.
func ofString(run func(c *Call, ctx *eval.Context, text []byte) values.Value) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		if text, ok := c.evalString(ctx, 0); ok {
			return run(c, ctx, text)
		}
		return values.Value{}
	}
}

func testString(holds func(text []byte) bool) func(*Call, *eval.Context) values.Value {
	return ofString(func(_ *Call, _ *eval.Context, text []byte) values.Value { return values.OfBool(holds(text)) })
}

// testAddress is testString for the result of INET6_ATON, which is never text.
func testAddress(holds func(data []byte) bool) func(*Call, *eval.Context) values.Value {
	return ofString(func(c *Call, _ *eval.Context, data []byte) values.Value {
		return values.OfBool(isBinaryString(c.argType(0)) && holds(data))
	})
}

const base64LineBytes = 57 // they fill a line of 76 characters

func base64Length(n int) int { return base64.StdEncoding.EncodedLen(n) + (n-1)/base64LineBytes }

func prepareToBase64(c *Call, s *eval.Session) error {
	return returnsText(base64Length(c.argType(0).ByteLength()))(c, s)
}

func toBase64(c *Call, ctx *eval.Context, data []byte) values.Value {
	if !c.reserveResult(ctx, base64Length(len(data))) {
		return values.Value{}
	}
	text := ctx.Buffer(base64Length(len(data)))
	for line := range slices.Chunk(data, base64LineBytes) {
		if len(text) > 0 {
			text = append(text, '\n')
		}
		text = base64.StdEncoding.AppendEncode(text, line)
	}
	return values.OfString(c.fromASCII(ctx, text))
}

func fromBase64(_ *Call, ctx *eval.Context, text []byte) values.Value {
	text = slices.DeleteFunc(append(ctx.Buffer(len(text)), text...), func(b byte) bool { return b == ' ' || b >= '\t' && b <= '\r' })
	data, err := base64.StdEncoding.AppendDecode(ctx.Buffer(len(text)), text)
	if err != nil {
		return values.Value{}
	}
	return values.OfString(data)
}

const randomBytesMax = 1024

func randomBytes(c *Call, ctx *eval.Context) values.Value {
	n, ok := ctx.EvalInt(c.Args[0])
	if !ok {
		return values.Value{}
	}
	if n < 1 || n > randomBytesMax {
		ctx.Fail(errno.New(errno.DataOutOfRange, "length", c.name))
		return values.Value{}
	}
	data := ctx.Alloc(int(n))
	rand.Read(data)
	return values.OfString(data)
}

const uuidBytes = 16

// parseUUID accepts 32 digits, the form with dashes, and that form in braces. It returns nil for any other text.
func parseUUID(text []byte) []byte {
	if len(text) == 38 && text[0] == '{' && text[37] == '}' {
		text = text[1:37]
	}
	if len(text) == 36 && text[8] == '-' && text[13] == '-' && text[18] == '-' && text[23] == '-' {
		text = bytes.ReplaceAll(text, []byte{'-'}, nil)
	}
	if len(text) != 2*uuidBytes {
		return nil
	}
	id, err := hexadecimal.AppendDecode(nil, text)
	if err != nil {
		return nil
	}
	return id
}

// swapsTimeParts evaluates the optional argument that puts the high part of a UUID's time first.
func (c *Call) swapsTimeParts(ctx *eval.Context) bool {
	if len(c.Args) < 2 {
		return false
	}
	v := c.Args[1].Eval(ctx)
	return ctx.IsTrue(&v)
}

func (c *Call) wrongString(text []byte) *errno.Error {
	return errno.New(errno.WrongValueForType, "string", values.Printable(text), c.name)
}

func uuidToBin(c *Call, ctx *eval.Context, text []byte) values.Value {
	id := parseUUID(text)
	if id == nil {
		ctx.Fail(c.wrongString(text))
		return values.Value{}
	}
	if c.swapsTimeParts(ctx) {
		id = slices.Concat(id[6:8], id[4:6], id[:4], id[8:])
	}
	return values.OfString(id)
}

func binToUUID(c *Call, ctx *eval.Context, id []byte) values.Value {
	if len(id) != uuidBytes {
		ctx.Fail(c.wrongString(id))
		return values.Value{}
	}
	if c.swapsTimeParts(ctx) {
		id = slices.Concat(id[4:8], id[2:4], id[:2], id[8:])
	}
	return c.asciiResult(ctx, fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:]))
}

// parseAddress returns the zero Addr for an invalid text. Unlike netip, MySQL allows leading zeros in IPv4 and no zones.
func parseAddress(text []byte) netip.Addr {
	const lengthMax = 45
	if len(text) > lengthMax || bytes.IndexByte(text, '%') >= 0 {
		return netip.Addr{}
	}
	at := bytes.LastIndexByte(text, ':') + 1
	parts := strings.Split(string(text[at:]), ".")
	for i, part := range parts {
		if len(part) > 1 && len(part) <= 3 {
			parts[i] = cmp.Or(strings.TrimLeft(part, "0"), "0")
		}
	}
	address, _ := netip.ParseAddr(string(text[:at]) + strings.Join(parts, "."))
	return address
}

func inet6Aton(c *Call, ctx *eval.Context, text []byte) values.Value {
	if address := parseAddress(text); address.IsValid() {
		return values.OfString(address.AsSlice())
	}
	ctx.AddWarning("Warning", c.wrongString(text))
	return values.Value{}
}

func inet6Ntoa(c *Call, ctx *eval.Context, data []byte) values.Value {
	address, ok := netip.AddrFromSlice(data)
	switch {
	case !ok || !isBinaryString(c.argType(0)):
		ctx.AddWarning("Warning", c.wrongString(data))
		return values.Value{}
	case isIPv4Compatible(data) && data[12]|data[13] != 0:
		return c.asciiResult(ctx, "::"+netip.AddrFrom4([4]byte(data[12:])).String())
	}
	text := address.String()
	if before, after, found := strings.Cut(":"+text+":", ":0:"); found && !strings.Contains(text, "::") { // MySQL also omits a single zero
		text = strings.TrimPrefix(before, ":") + "::" + strings.TrimSuffix(after, ":")
	}
	return c.asciiResult(ctx, text)
}

func isIPv4Compatible(data []byte) bool {
	return len(data) == 16 && [12]byte(data) == [12]byte{} && disk.FormIndex.Uint(data[12:]) > 1
}

func isIPv4Mapped(data []byte) bool {
	address, _ := netip.AddrFromSlice(data)
	return address.Is4In6()
}

type displayUnit struct {
	name string
	size float64
}

var (
	byteUnits       = []displayUnit{{"EiB", 1 << 60}, {"PiB", 1 << 50}, {"TiB", 1 << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}}
	picosecondUnits = []displayUnit{{"d", 86400e12}, {"h", 3600e12}, {"min", 60e12}, {"s", 1e12}, {"ms", 1e9}, {"us", 1e6}, {"ns", 1e3}}
)

// formatInUnits returns a function that prints a number in the largest unit that it reaches, or else in the format `small`.
func formatInUnits(units []displayUnit, small string) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		x, ok := ctx.EvalDouble(c.Args[0])
		if !ok {
			return values.Value{}
		}
		for _, u := range units {
			if n := x / u.size; math.Abs(n) >= 1e5 {
				return c.asciiResult(ctx, fmt.Sprintf("%.2e %s", n, u.name))
			} else if math.Abs(n) >= 1 {
				return c.asciiResult(ctx, fmt.Sprintf("%.2f %s", n, u.name))
			}
		}
		return c.asciiResult(ctx, fmt.Sprintf(small, int(x)))
	}
}
