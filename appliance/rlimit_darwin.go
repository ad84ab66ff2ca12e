package appliance

// rlimitValue converts n to this system's type for resource limits.
func rlimitValue(n uint64) uint64 { return n }
