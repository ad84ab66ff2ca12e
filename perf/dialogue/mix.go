package dialogue

import (
	"math"
	"math/rand/v2"
)

// A Mix lists kinds of requests with their frequencies.
type Mix[F any] []struct {
	Weight int
	Make   F
}

// Draw chooses a kind at random.
func (m Mix[F]) Draw(random *rand.Rand) F {
	sum := 0
	for _, k := range m {
		sum += k.Weight
	}
	n := random.IntN(sum)
	at := 0
	for n -= m[0].Weight; n >= 0; n -= m[at].Weight {
		at++
	}
	return m[at].Make
}

// Pick chooses an element at random. A tenth of the elements get half of the requests.
func Pick[E any](random *rand.Rand, all []E) E {
	n := len(all)
	if random.IntN(2) == 0 {
		n = max(1, n/10)
	}
	return all[random.IntN(n)]
}

// LogUniform returns a random size between low and high, with a log-uniform distribution.
func LogUniform(random *rand.Rand, low, high int) int {
	span := math.Log(float64(high) / float64(low))
	return min(high, int(float64(low)*math.Exp(random.Float64()*span)))
}
