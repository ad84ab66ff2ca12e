//go:build !race

package invariant

// On reports whether assertions are checked. It is true only in race builds.
const On = false
