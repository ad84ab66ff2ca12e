package speed

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// Report holds every sample of a run.
type Report struct {
	Machine      string `json:"machine"`
	SystemCallNS int64  `json:"system_call_ns"`
	Rows         []Row  `json:"rows"`
}

// Row is one workload on all servers of a protocol.
type Row struct {
	Name   string   `json:"name"`
	Rate   float64  `json:"rate,omitempty"` // requests per second in a half-load row; 0 in a full-load row
	Series []Series `json:"series"`
}

// Series holds one server's samples, one per round.
type Series struct {
	Server  string   `json:"server"`
	IsPeer  bool     `json:"peer"`
	Samples []Sample `json:"samples"`
}

// Sample holds the results of one server in one round.
type Sample struct {
	CPUNS     float64 `json:"cpu_ns"` // CPU time per request
	PerSecond float64 `json:"per_second"`
	P50NS     float64 `json:"p50_ns,omitempty"`
	P99NS     float64 `json:"p99_ns,omitempty"`
}

func cpu(s Sample) float64 { return s.CPUNS }
func p50(s Sample) float64 { return s.P50NS }
func p99(s Sample) float64 { return s.P99NS }

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

func (s *Series) median(figure func(Sample) float64) float64 {
	var values []float64
	for _, sample := range s.Samples {
		values = append(values, figure(sample))
	}
	return median(values)
}

// A comparison pairs one of panda's series with a peer's series.
type comparison struct {
	*Row
	ours, theirs *Series
}

func (r *Report) comparisons() (list []comparison) {
	for i := range r.Rows {
		row := &r.Rows[i]
		for j := range row.Series {
			for k := range row.Series {
				if ours, theirs := &row.Series[j], &row.Series[k]; !ours.IsPeer && theirs.IsPeer {
					list = append(list, comparison{row, ours, theirs})
				}
			}
		}
	}
	return list
}

// ratio returns the median and the range of the rounds' ratios.
func (c comparison) ratio(figure func(Sample) float64) (middle, least, most float64) {
	var ratios []float64
	for round, sample := range c.ours.Samples {
		ratios = append(ratios, figure(sample)/figure(c.theirs.Samples[round]))
	}
	return median(ratios), slices.Min(ratios), slices.Max(ratios)
}

// WriteTable prints the ratios.
func (r *Report) WriteTable(w io.Writer) error {
	fmt.Fprintf(w, "%s; an empty system call takes %d ns\nCPU time and latency are panda's / the peer's; ratios are medians of the rounds, with their range\n\n", r.Machine, r.SystemCallNS)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "requests\tserver\tpeer\tCPU ns\tratio\tp50 µs\tp99 µs\trequests/s")
	for _, c := range r.comparisons() {
		middle, least, most := c.ratio(cpu)
		fmt.Fprintf(t, "%s\t%s\t%s\t%.0f / %.0f\t%.2f (%.2f-%.2f)\t", c.Name, c.ours.Server, c.theirs.Server, c.ours.median(cpu), c.theirs.median(cpu), middle, least, most)
		if c.Rate > 0 {
			fmt.Fprintf(t, "%.0f / %.0f\t%.0f / %.0f\t%.0f\n", c.ours.median(p50)/1e3, c.theirs.median(p50)/1e3, c.ours.median(p99)/1e3, c.theirs.median(p99)/1e3, c.Rate)
		} else {
			rate := func(s Sample) float64 { return s.PerSecond }
			fmt.Fprintf(t, "-\t-\t%.0f / %.0f\n", c.ours.median(rate), c.theirs.median(rate))
		}
	}
	return t.Flush()
}
