package redis

import "testing"

// TestLuaSortOfATableWithHoles expects the length that Redis finds after the sort has stored nils.
func TestLuaSortOfATableWithHoles(t *testing.T) {
	const script = `local t = {[1] = 1, [2] = 2, [0] = 3, 1} t[2] = "function" t[4] = 4 t[6] = 6
table.sort(t, function(a, b) return #tostring(a) > #tostring(b) end) return #t`
	if got := newRig(t).dial().call("eval", script, "0"); got != ":6\r\n" {
		t.Errorf("%q", got)
	}
}

func TestLuaRemainderKeepsTheSignOfNaN(t *testing.T) {
	const script = `for _, nan in ipairs{tonumber("nan"), -tonumber("nan")} do
if tostring(math.fmod(2.5, nan)) ~= tostring(nan) or tostring(math.fmod(nan, 2)) ~= tostring(nan) then return tostring(nan) end end return 1`
	if got := newRig(t).dial().call("eval", script, "0"); got != ":1\r\n" {
		t.Errorf("%q", got)
	}
}
