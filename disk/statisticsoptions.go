package disk

import "strconv"

// StatisticsOptions holds the decimal values of a table's STATS_ options. An empty value means DEFAULT.
type StatisticsOptions [3]string

// The positions in StatisticsOptions.
const (
	StatsPersistent = iota
	StatsAutoRecalc
	StatsSamplePages
)

// Number returns the value of an option, or `otherwise` for DEFAULT.
func (o *StatisticsOptions) Number(option, otherwise int) int {
	if o[option] == "" {
		return otherwise
	}
	n, _ := strconv.Atoi(o[option])
	return n
}

// Clauses returns the options that are set, each after a space.
func (o *StatisticsOptions) Clauses() (clauses []string) {
	for i, name := range [...]string{" STATS_PERSISTENT=", " STATS_AUTO_RECALC=", " STATS_SAMPLE_PAGES="} {
		if o[i] != "" {
			clauses = append(clauses, name+o[i])
		}
	}
	return clauses
}
