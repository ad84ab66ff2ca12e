package redis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// TestAlgebraOfManySources compares unions, intersections and differences with Redis's. The number and the sizes of the
// sources determine the algorithm. Some sources are missing, repeated, or also the target.
func TestAlgebraOfManySources(t *testing.T) {
	original, c := redistest.Start(t).Dial(), newRig(t).dial()
	r := rand.New(rand.NewPCG(testenv.Seed(t), 9))
	for round := range testenv.Scale(20, 1000) {
		requests := [][]string{{"flushall"}}
		var sets, sorted, weights []string
		n := 1 + r.IntN(12)
		for i := range n {
			for range r.IntN(1 + []int{3, 30, 200}[r.IntN(3)]) {
				member := fmt.Sprint("m", r.IntN(300))
				requests = append(requests, []string{"sadd", fmt.Sprint("s", i), member}, []string{"zadd", fmt.Sprint("z", i), fmt.Sprint(float64(1+r.IntN(99)) / 4), member})
			}
			sets, sorted = append(sets, fmt.Sprint("s", r.IntN(n))), append(sorted, fmt.Sprint([]string{"z", "z", "s"}[r.IntN(3)], r.IntN(n)))
			weights = append(weights, strconv.Itoa([]int{-2, 1, 3}[r.IntN(3)]))
		}
		sorted = slices.Insert(sorted, 0, strconv.Itoa(n))
		for _, name := range []string{"diff", "union", "inter"} {
			var options []string
			if name != "diff" {
				options = slices.Concat([]string{"weights"}, weights, []string{"aggregate", []string{"sum", "min", "max"}[r.IntN(3)]})
			}
			requests = append(requests, slices.Concat([]string{"s" + name}, sets), slices.Concat([]string{"z" + name}, sorted, options, []string{"withscores"}),
				slices.Concat([]string{"z" + name + "store", "z0"}, sorted, options), []string{"zrange", "z0", "0", "-1", "withscores"},
				slices.Concat([]string{"s" + name + "store", "s0"}, sets), []string{"smembers", "s0"})
		}
		for i, reply := range original.Pipeline(requests...) {
			if want, have := explain(requests[i], nil, reply, []byte(c.call(requests[i]...))); have != want {
				t.Fatalf("round %d, %q: have %.300s, want %.300s", round, requests[i], have, want)
			}
		}
	}
}
