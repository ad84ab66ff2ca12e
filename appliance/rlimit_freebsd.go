package appliance

// rlimitValue converts n to this system's type for resource limits.
func rlimitValue(n uint64) int64 { return int64(n) }
