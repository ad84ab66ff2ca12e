package command

import (
	"math"
	"math/rand/v2"
)

// Sample returns `count` distinct, uniformly random numbers below n, in any order. `count` must not exceed n.
func Sample(n, count int) []int {
	if count > n/sampleByMap {
		return rand.Perm(n)[:count]
	}
	chosen := make(map[int]struct{}, count)
	list := make([]int, 0, count)
	for len(list) < count {
		i := rand.IntN(n)
		if _, again := chosen[i]; !again {
			chosen[i] = struct{}{}
			list = append(list, i)
		}
	}
	return list
}

// Sample uses a map if count is at most 1/sampleByMap of n, because it then rarely draws a number twice.
const sampleByMap = 3

// RandomArgs parses the count of HRANDFIELD or ZRANDMEMBER, and the given optional keyword, such as WITHVALUES. It
// returns false after writing an error.
func (c *Call) RandomArgs(word string) (count int64, more, ok bool) {
	if count, ok = c.IntArg(2); !ok {
		return 0, false, false
	}
	if len(c.Args) > 4 || len(c.Args) == 4 && !c.Is(3, word) {
		c.Syntax()
		return 0, false, false
	}
	more = len(c.Args) == 4
	if count == math.MinInt64 {
		c.Error(ErrNotSymmetric)
		return 0, false, false
	}
	if more && (count < -math.MaxInt64/2 || count > math.MaxInt64/2) {
		c.Error("ERR value is out of range")
		return 0, false, false
	}
	return count, more, true
}

// RandomRanks draws random ranks below n. It calls `begin` with the number of ranks, and then calls `show` with each
// rank. A positive count, which must be below n, selects distinct ranks. A negative count selects -count ranks that may
// repeat.
func (c *Call) RandomRanks(count int64, n int, begin, show func(int)) {
	if count >= 0 {
		begin(int(count))
		for _, rank := range Sample(n, int(count)) {
			show(rank)
		}
		return
	}
	begin(int(-count))
	for ; count < 0 && !c.Overflow; count++ {
		show(rand.IntN(n))
	}
}
