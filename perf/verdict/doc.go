// Package verdict holds a report of measurements and whether each met its threshold. perf/density,
// perf/events and perf/crash produce the report, and perf/cmd/pandaperf prints it.
package verdict
