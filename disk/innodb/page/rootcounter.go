package page

import "encoding/binary"

// RootCounter returns the number that the root of a clustered index holds in PAGE_MAX_TRX_ID. Only the leaves of secondary
// indexes need that field for a transaction ID.
func RootCounter(root []byte) uint64 { return u64(root, maxTrxOffset) }

// SetRootCounter stores the result of RootCounter.
func SetRootCounter(root []byte, n uint64) { binary.BigEndian.PutUint64(root[maxTrxOffset:], n) }
