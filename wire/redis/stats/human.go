package stats

import "strconv"

// HumanBytes formats a byte count for the _human fields of INFO.
func HumanBytes(n int64) string {
	b := make([]byte, 0, 24)
	if n < 1<<10 {
		return string(append(strconv.AppendInt(b, n, 10), 'B'))
	}
	v, units := float64(n)/(1<<10), "KMGT"
	for v >= 1<<10 && len(units) > 1 {
		v, units = v/(1<<10), units[1:]
	}
	return string(append(strconv.AppendFloat(b, v, 'f', 2, 64), units[0]))
}
