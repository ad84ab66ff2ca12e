//go:build !race

package invariant

// On reports whether assertions are checked, which they are only in race builds.
const On = false
