package perf

import "time"

// Sample is one cell of the comparison: the result of a load on one server in one round.
type Sample struct {
	Requests int64
	Hits     int64         // for gets that may miss
	CPU      time.Duration // the server's CPU time
	Elapsed  time.Duration
	// P50, P99 and P999 are latencies at a fixed rate. They are zero in a closed loop.
	P50, P99, P999 time.Duration
}

// add adds the results of a round's second half to a sample. It leaves the latencies unchanged.
func (s *Sample) add(half Sample) {
	s.Requests += half.Requests
	s.Hits += half.Hits
	s.CPU += half.CPU
	s.Elapsed += half.Elapsed
}

// cpuNS is the server's CPU per request in nanoseconds.
func (s Sample) cpuNS() float64 { return float64(s.CPU) / float64(s.Requests) }

func (s Sample) p999NS() float64 { return float64(s.P999) }

// RowResult holds a row's samples, one per round.
type RowResult struct {
	Name       string
	Bar        float64
	Ours, Peer []Sample
}

// Ratio compares the CPU per request.
func (r *RowResult) Ratio() Ratio {
	return newRatio(figures(r.Ours, Sample.cpuNS), figures(r.Peer, Sample.cpuNS))
}

// Pass reports whether the median meets the threshold.
func (r *RowResult) Pass() bool { return r.Ratio().Median <= r.Bar }

func figures(samples []Sample, of func(Sample) float64) []float64 {
	f := make([]float64, len(samples))
	for i, s := range samples {
		f[i] = of(s)
	}
	return f
}

// Contest holds the results of one pair of servers.
type Contest struct {
	Ours, Peer string
	Threads    int
	Rows       []RowResult
	// The number of items after loading, and both servers' memory in bytes.
	Items            int
	OursMem, PeerMem int64
}

// LatencyResult holds tail latencies at a fixed rate.
type LatencyResult struct {
	Ours, Peer string
	Threads    int
	MaxRate    float64 // the peer's maximum rate in a closed loop
	Rate       float64 // the request rate that both servers received
	OursAt     []Sample
	PeerAt     []Sample
}

// latencyBar requires a latency no worse than the peer's.
const latencyBar = 1.0

// Ratio compares p99.9.
func (l *LatencyResult) Ratio() Ratio {
	return newRatio(figures(l.OursAt, Sample.p999NS), figures(l.PeerAt, Sample.p999NS))
}

// Report holds all results of one command.
type Report struct {
	Label    string
	When     time.Time
	Versions []string // as the servers report them
	Machine  string
	// Load is the machine's load average before the run.
	Load     float64
	Rounds   int
	Contests []Contest
	Latency  *LatencyResult
	Figures  []Figure // durability comparisons
	Flash    []Figure // flash tier comparisons
	Redis    []Figure // comparisons of Redis commands and values
	Skipped  []string // rows that could not be measured, with their reasons
}

func (r *Report) skip(row string, why error) {
	r.Skipped = append(r.Skipped, row+": "+why.Error())
}

// busyLoad is the lowest load average at which other work distorts the figures. Threads that share one core contend
// less than threads on separate cores, so a busy machine favors the server whose threads share more data.
const busyLoad = 1.0

// Failed counts the figures that miss their thresholds.
func (r *Report) Failed() (n int) {
	for i := range r.Contests {
		for j := range r.Contests[i].Rows {
			if !r.Contests[i].Rows[j].Pass() {
				n++
			}
		}
	}
	if r.Latency != nil && r.Latency.Ratio().Median > latencyBar {
		n++
	}
	for _, figures := range [][]Figure{r.Figures, r.Flash, r.Redis} {
		for i := range figures {
			if !figures[i].Pass() {
				n++
			}
		}
	}
	return n
}
