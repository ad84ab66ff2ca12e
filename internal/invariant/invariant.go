package invariant

// That panics if assertions are on and ok is false. The message should be a constant, because building a string would
// cost time even with assertions off.
func That(ok bool, what string) {
	if On && !ok {
		panic("BUG: " + what)
	}
}

// Unreachable panics in every build. It marks a state that should be impossible, in which continuing could corrupt
// data.
func Unreachable(what string) {
	panic("BUG: unreachable: " + what)
}
