package slab

// The index counts at most three uses of a key, which is too few for Redis's LFU policies. Redis's counter grows
// logarithmically and loses one step per minute. So under an LFU policy, each further use may move a key's access time
// into the future. The distance into the future is the key's credit. A minute of credit equals one step of Redis's
// counter, and the credit decays as time passes.

const (
	// decaySeconds is the idle time that lowers the counter by one step. It matches Redis's default lfu-decay-time.
	decaySeconds = 60
	// Each use of a key adds creditStep with a probability of 1/(1 + the credit in minutes). That matches the default
	// lfu-log-factor.
	creditStep = decaySeconds / 10
	// creditMax is reached after about 17,000 uses. It stays within the range that idleSeconds treats as the future.
	creditMax = 3480
	// newFrequency is the counter of a new key in Redis (LFU_INIT_VAL).
	newFrequency = 5
)

func (s *Store) countsUses() bool { return s.evictionOrder() == SeldomFirst }

func creditSeconds(now, accessed uint32) uint32 {
	if idleSeconds(now, accessed) > 0 {
		return 0
	}
	return (accessed - now) & accessMask
}

// creditedAccess returns an item's access time after one more use under an LFU policy. `entry` is the item's word in
// the index.
func (h *Handle) creditedAccess(it Item, entry uint64, now uint32) uint32 {
	if entry&freqMask < freqMask-freqOne || it.Evictable() { // credit starts with the use that brings the index's count to its maximum, because Peek may skip later updates
		return now
	}
	credit := creditSeconds(now, it.accessed())
	if credit < creditMax && h.victim.random.below(uint64(1+credit/decaySeconds)) == 0 {
		credit += creditStep
	}
	return (now + credit) & accessMask
}

// useSeconds is the credit for each use count in the index. As in Redis, the first use raises the counter by a whole
// step.
var useSeconds = [...]int64{0, decaySeconds, decaySeconds + 3, decaySeconds + 6}

// frequencySeconds returns how far an item's counter is above that of a new key. The result is in seconds, and one step
// of the counter equals decaySeconds.
func frequencySeconds(it Item, entry uint64, now uint32) int64 {
	reads, accessed := entry&freqMask>>freqShift, it.accessed()
	return useSeconds[reads] + int64(creditSeconds(now, accessed)) - int64(idleSeconds(now, accessed))
}

// Frequency estimates Redis's LFU counter for the item that Find returned.
func (l *Locked) Frequency(it Item, nowMS int64) int {
	return max(0, newFrequency+int(frequencySeconds(it, *l.lookupSlot(), l.h.s.seconds(nowMS))/decaySeconds))
}
