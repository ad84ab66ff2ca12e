package predecessor

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// StartOf returns the start time of a process. The result may be up to 30 ms too late. If the time is unknown, it
// returns the current time.
func StartOf(pid int) time.Time {
	const startField, tick = 19, 10 * time.Millisecond // fields are counted after the program's name; a tick is 1/USER_HZ
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	uptime, _ := os.ReadFile("/proc/uptime")
	now, fields := time.Now(), strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	var seconds float64
	if _, err := fmt.Sscan(string(uptime), &seconds); err != nil || len(fields) <= startField {
		return now
	}
	ticks, err := strconv.ParseInt(fields[startField], 10, 64)
	if err != nil {
		return now
	}
	return now.Add(time.Duration(ticks+2)*tick - time.Duration(seconds*float64(time.Second)))
}
