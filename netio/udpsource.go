package netio

import (
	"hash/maphash"
	"net/netip"
	"sync/atomic"
)

// The sender of a datagram can forge its source address, and the reply can be hundreds of times larger than the
// request. That makes UDP caches ideal amplifiers for flooding attacks. Three rules prevent this abuse:
//
//   - The server answers only loopback and the networks that the operator has listed. Other datagrams are
//     dropped unparsed. Loopback addresses cannot be forged from outside, because the kernel drops
//     such packets.
//   - Each source in those networks is limited to sourceBytesPerSecond. Excess replies are dropped,
//     and so are requests that arrive while the limit is exhausted. Loopback is not limited, since
//     an attacker who can send from it is already on this host.
//   - Datagrams whose source port equals the listening port are ignored. Two caches could otherwise
//     answer each other's error messages forever.
const (
	nsPerByte            = 32              // 31 MB/s: a quarter of the 1 Gbit/s link of a typical client or victim
	sourceBytesPerSecond = 1e9 / nsPerByte //
	sourceBurst          = 8 << 20         // eight values of the default maximum size
	sourceBurstNS        = sourceBurst * nsPerByte
	sourceBuckets        = 1 << 14 // 128 KB; with 100 clients, the chance that any two share a bucket is 1 in 4
	sourceBitsIPv6       = 64      // one host can use all addresses of a /64
	nsPerMS              = 1_000_000
)

// The type `sources` decides which senders are served, and limits their rate with token buckets.
//
// A source uses the bucket that its address hashes to. Buckets do not record an owner, so colliding
// sources share a rate, and a flood from other addresses cannot evict a bucket. All loops share the
// buckets, since any loop may receive a source's datagrams. The hash seed is random, so an attacker
// cannot choose an address that drains a victim's bucket.
type sources struct {
	clients []netip.Prefix // allowed in addition to loopback
	seed    maphash.Seed
	fullAt  []atomic.Int64 // when each bucket will be full again, in ns of the loops' clock; a full bucket holds sourceBurst
}

func newSources(clients []netip.Prefix) *sources {
	s := &sources{clients: clients, seed: maphash.MakeSeed()}
	if len(clients) > 0 {
		s.fullAt = make([]atomic.Int64, sourceBuckets)
	}
	return s
}

// bucket identifies the token bucket that a source's replies are charged to.
type bucket int

const (
	refused  bucket = -1 // the source is not allowed
	uncapped bucket = -2
)

// bucketOf returns the bucket of a source address.
func (s *sources) bucketOf(a netip.Addr) bucket {
	a = a.Unmap()
	if a.IsLoopback() {
		return uncapped
	}
	for i := range s.clients {
		if s.clients[i].Contains(a) {
			return s.bucketOfClient(a)
		}
	}
	return refused
}

func (s *sources) bucketOfClient(a netip.Addr) bucket {
	b := a.As16()
	part := b[:]
	if a.Is6() {
		part = b[:sourceBitsIPv6/8]
	}
	return bucket(maphash.Bytes(s.seed, part) % sourceBuckets)
}

// The method `empty` reports whether a bucket has no tokens left for a reply.
func (s *sources) empty(b bucket, nowMS int64) bool {
	return b >= 0 && s.fullAt[b].Load()-nowMS*nsPerMS >= sourceBurstNS
}

// take charges n bytes to a bucket, and reports whether the bucket had enough tokens.
func (s *sources) take(b bucket, n int, nowMS int64) bool {
	if b == uncapped {
		return true
	}
	now := nowMS * nsPerMS
	for at := &s.fullAt[b]; ; {
		old := at.Load()
		full := max(old, now) + int64(n)*nsPerByte
		if full-now > sourceBurstNS {
			return false
		}
		if at.CompareAndSwap(old, full) {
			return true
		}
	}
}
