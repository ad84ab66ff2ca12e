package compat

import (
	"regexp"
	"strings"
	"testing"
)

// An allowance is a permitted difference between two servers' answers to a burst.
type allowance struct {
	name, reason string
	holds        func(b burst, original, ours answer) bool

	// The field `parting` means that later bursts are not compared, because the two servers no longer hold the same data.
	// Such a difference occurs by chance, and must be as rare as other chance differences.
	parting bool
}

// allowances lists all known and intended differences. Only the first one that applies is counted.
var allowances = []allowance{
	{
		name: "endless key",
		reason: "The original reads the whole key into a 16 KiB buffer before it checks the key's length. If a header " +
			"announces a longer key, it waits forever, or closes the connection when the buffer is full. Ours rejects " +
			"the header at once.",
		holds: func(b burst, original, ours answer) bool {
			return b.hasEndlessKey() && original.end != answered && ours.end == closed && sameStart(original.text, ours.text)
		},
	},
	{
		name: "unsent",
		reason: "If a header does not begin with the magic byte, the original closes the connection and discards its " +
			"unsent replies. Ours sends them first, because they are valid and a client may need them.",
		holds: func(b burst, original, ours answer) bool {
			return b.binary && original.end == closed && ours.end == closed && sameStart(original.text, ours.text)
		},
	},
	{
		name: "waiting",
		reason: "While the original waits for a data block, it holds back earlier replies, and discards them if the client " +
			"disconnects. How many it has sent by then varies. Ours sends them at once. It also replies at once to a " +
			"data block that it will not store. The test cannot tell a connection that closes late from one that is " +
			"waiting.",
		holds: func(_ burst, original, ours answer) bool {
			return (original.end == hanging || ours.end == hanging) && original.end != answered && ours.end != answered &&
				sameStart(original.text, ours.text)
		},
	},
	{
		name: "negative length",
		reason: "If a header announces a value of 2 GiB or more, its length becomes negative. Both servers refuse the value " +
			"and skip nothing. But if an earlier connection ended within a refused value, 1.6.18 can wait for the rest of that.",
		holds: func(b burst, original, ours answer) bool {
			return b.hasNegativeLength() && original.end == hanging && ours.end == answered && sameStart(original.text, ours.text)
		},
		parting: true,
	},
	{
		name: "reset",
		reason: "Closing a connection with unread input (the end marker after quit) resets it. If the replies exceed the " +
			"socket buffers, the client loses those that it has not yet read. If the request exceeds them, a varying " +
			"number of the original's replies is lost.",
		holds: func(b burst, original, ours answer) bool {
			shorter, longer := original.text, ours.text
			isLarge := len(b.bytes("_", anyTokens)) > socketsHold
			if len(shorter) > len(longer) {
				shorter, longer, isLarge = longer, shorter, false
			}
			return original.end == closed && ours.end == closed && (isLarge || len(longer) > socketsHold) && strings.HasPrefix(longer, shorter)
		},
	},
	{
		name: "forgotten",
		reason: "If a key in a get is too long, 1.6.18 discards the earlier replies and then reports the error. The " +
			"generator sends such a get alone, but a damaged line ending can create one by accident.",
		holds: func(b burst, original, ours answer) bool {
			text := string(b.bytes(longestPrefix, nil))
			return !b.binary && original.end == ours.end && longKeyInGet.MatchString(text) && isPart(original.text, ours.text)
		},
		parting: true,
	},
	{
		name: "beyond the value",
		reason: "The original's incr and decr read past the end of the value, into stale bytes. A value of only blanks " +
			"picks up digits from those bytes, and a number of 2^63 or more is refused if they contain a minus sign.",
		holds: func(_ burst, original, ours answer) bool {
			l, r := apart(original.text, ours.text)
			return refusesNumber(l) != refusesNumber(r)
		},
		parting: true,
	},
	{
		name: "beyond the key",
		reason: "The original's stat compares names without checking the key's length. If a header is wrong, the next " +
			"bytes in the buffer can make the key \"res\" match \"reset\".",
		holds: func(b burst, original, ours answer) bool {
			return b.hasLongStat() && original.end == closed && ours.end == closed
		},
		parting: true,
	},
	{
		name: "order of tokens",
		reason: "If a set has the flag I and its CAS token differs from the item's, the result depends on which token is " +
			"newer. The original orders tokens across all items, and ours only within a shard. Both order the tokens " +
			"of one item alike, and a client should never use another item's token.",
		holds: func(b burst, original, ours answer) bool {
			l, r := apart(original.text, ours.text)
			return tokenWithI(b) && strings.HasPrefix(l, "EX") != strings.HasPrefix(r, "EX")
		},
		parting: true,
	},
}

const (
	socketsHold   = 64 << 10  // less than the combined buffers of any two sockets
	longestPrefix = "100000." // the longest key prefix in a run of a hundred thousand sequences
)

var longKeyInGet = regexp.MustCompile(`(?m)^ *(gets?|gats?) [^\n]*[^ \n]{251}`)

// isPart reports whether all lines of `part` occur in `text`, in the same order.
func isPart(part, text string) bool {
	for line := range strings.Lines(part) {
		i := strings.Index(text, line)
		if i < 0 {
			return false
		}
		text = text[i+len(line):]
	}
	return true
}

// refusesNumber reports whether a text begins with the error for a non-numeric value.
func refusesNumber(text string) bool {
	line, _, _ := strings.Cut(text, "\n")
	return strings.Contains(line, "non-numeric value") || strings.Contains(line, "Non-numeric server-side value")
}

// tokenWithI reports whether a meta set in the burst has the flag I and a CAS token that the server returned earlier.
func tokenWithI(b burst) bool {
	for _, c := range b.commands {
		text, isLine := c.(line)
		words, _, _ := strings.Cut(string(text), "\n")
		if isLine && strings.Contains(words, " I") && tokenPlace.MatchString(words) {
			return true
		}
	}
	return false
}

// agree compares the answers to a burst. It returns the allowance that was needed, if any.
func agree(b burst, original, ours answer) (allowed *allowance, ok bool) {
	if (original.end == answered) == (ours.end == answered) && same(original.text, ours.text) {
		return nil, true
	}
	for i := range allowances {
		if a := &allowances[i]; a.holds(b, original, ours) {
			return a, true
		}
	}
	return nil, false
}

// agree compares the answers to a script, and counts the allowances that it uses.
func (d *duel) agree(s script, left, right []answer) bool {
	for i, b := range s {
		allowed, ok := d.agreeOn(b, left[i], right[i])
		if !ok {
			return false
		}
		if allowed == nil {
			continue
		}
		d.allowed[allowed.name]++
		if allowed.parting {
			d.chances++
			break
		}
	}
	return true
}

// agreeOn compares the answers to a burst. If both servers are originals, the allowances apply in both directions.
func (d *duel) agreeOn(b burst, left, right answer) (allowed *allowance, ok bool) {
	if allowed, ok = agree(b, left, right); !ok && d.forgetful {
		allowed, ok = agree(b, right, left)
	}
	return allowed, ok
}

// TestAllowances checks that each allowance applies to its intended case, and that no allowance applies to cases that
// only resemble it.
func TestAllowances(t *testing.T) {
	check := func(want string, b burst, original, ours answer) {
		t.Helper()
		got := "the same"
		if a, ok := agree(b, original, ours); !ok {
			got = "different"
		} else if a != nil {
			got = a.name
		}
		if got != want {
			t.Errorf("%q and %q: %s, wanted %s", original.text, ours.text, got, want)
		}
	}
	lines, packets := texts("get a\r\n"), burst{binary: true, commands: []command{packet{opcode: opGet, key: "a"}}}
	endless := burst{binary: true, commands: []command{packet{opcode: opGet, key: strings.Repeat("k", readBuffer)}}}

	check("the same", lines, answer{"HD t~30\r\n", answered}, answer{"HD t~31\r\n", answered})
	check("different", lines, answer{"END\r\n", answered}, answer{"ERROR\r\n", answered})
	check("different", lines, answer{"END\r\n", answered}, answer{"END\r\n", closed})
	check("different", lines, answer{"END\r\nEND\r\n", answered}, answer{"END\r\n", answered})

	check("endless key", endless, answer{"a\n", hanging}, answer{"a\n04\n", closed})
	check("different", endless, answer{"a\n", answered}, answer{"a\n04\n", closed})
	check("unsent", packets, answer{"a\n", closed}, answer{"a\nb\n", closed})
	check("different", packets, answer{"a\nb\n", closed}, answer{"a\n", closed})
	check("different", lines, answer{"a\n", closed}, answer{"a\nb\n", closed})
	check("waiting", lines, answer{"a\n", hanging}, answer{"a\nb\n", hanging})
	check("different", lines, answer{"a\nb\n", hanging}, answer{"a\n", hanging})
	check("different", lines, answer{"a\n", hanging}, answer{"a\nb\n", answered})

	negative := burst{binary: true, commands: []command{packet{opcode: opAppend, key: "ab", lie: func(h []byte) { copy(h[atBody:], "\xff\xff\xff\xff") }}}}
	check("negative length", negative, answer{"a\n", hanging}, answer{"a\n03\n", answered})
	check("different", negative, answer{"a\n", answered}, answer{"a\n03\n", answered})
	check("different", packets, answer{"a\n", hanging}, answer{"a\n03\n", answered})

	large := strings.Repeat("x", socketsHold) + "\r\n"
	check("reset", lines, answer{large[:100], closed}, answer{large, closed})
	check("reset", lines, answer{large, closed}, answer{large[:100], closed})
	check("different", lines, answer{"y", closed}, answer{large, closed})
	check("reset", texts(large), answer{"a\n", closed}, answer{"a\nb\n", closed})
	check("different", texts(large), answer{"a\nb\n", closed}, answer{"a\n", closed})

	joined := texts("get a\xff" + strings.Repeat("k", 260) + "\r\n")
	check("forgotten", joined, answer{"CLIENT_ERROR x\r\n", answered}, answer{"END\r\nCLIENT_ERROR x\r\n", answered})
	check("different", joined, answer{"END\r\nCLIENT_ERROR x\r\n", answered}, answer{"CLIENT_ERROR x\r\n", answered})
	check("different", lines, answer{"CLIENT_ERROR x\r\n", answered}, answer{"END\r\nCLIENT_ERROR x\r\n", answered})

	const refused = "CLIENT_ERROR cannot increment or decrement non-numeric value\r\n"
	check("beyond the value", lines, answer{"OK\r\n" + refused, answered}, answer{"OK\r\n5\r\n", answered})
	check("different", lines, answer{"OK\r\n" + refused, answered}, answer{"END\r\n" + refused, answered})

	long := burst{binary: true, commands: []command{packet{opcode: opStat, key: "res", value: "et"}}}
	check("beyond the key", long, answer{"10\n", closed}, answer{"01\n", closed})
	check("different", packets, answer{"10\n", closed}, answer{"01\n", closed})

	invalidate := texts("ms a 1 I C\x1f0;\r\nx\r\n")
	check("order of tokens", invalidate, answer{"HD\r\n", answered}, answer{"EX\r\n", answered})
	check("order of tokens", texts("ms a 1 I q C\x1f0;\r\nx\r\n"), answer{"", answered}, answer{"EX\r\n", answered})
	check("different", texts("ms a 1 C\x1f0;\r\nx\r\n"), answer{"HD\r\n", answered}, answer{"EX\r\n", answered})
}
