package speed

import (
	"bytes"
	"errors"
	"fmt"
	"html"
	"strconv"
	"strings"
)

// The chart's geometry, in pixels.
const (
	chartWidth = 760
	barsLeft   = 350
	barsWidth  = 380 // width of the largest ratio's bar, or of ratio 1 if that is larger
	barsTop    = 58
	barHeight  = 14
	barPitch   = 18
	rowGap     = 8
)

var peerColors = map[string]string{"memcached": "#2a7f62", "Valkey": "#3b6ea5", "Redis": "#b5533c", "MySQL": "#3b6ea5", "MariaDB": "#8a6238"}

// A chart shows ratios of CPU time as horizontal bars.
type chart struct {
	title, note string
	bars        []bar
}

// A bar is panda's CPU time divided by a peer's. Adjacent bars of one workload form a group.
type bar struct {
	workload, peer string
	ratio          float64
}

// Chart draws the CPU ratios of panda with its defaults, as SVG.
func (r *Report) Chart() []byte {
	c := chart{
		title: "Panda's CPU time per request, as a share of the other server's (less is better)",
		note:  fmt.Sprintf("One thread, 50 connections over loopback, 100-byte values. %s; a system call takes %d ns.", r.Machine, r.SystemCallNS),
	}
	for _, pair := range r.comparisons() {
		if pair.ours.Server == subject {
			middle, _, _ := pair.ratio(cpu)
			c.bars = append(c.bars, bar{pair.Name, pair.theirs.Server, middle})
		}
	}
	return c.draw()
}

// ChartRatios draws a file such as perf/results/sql.txt, as SVG. The file has a title, a note, and a line
// "workload | peer | ratio" for each bar. Empty lines and lines that begin with # are ignored.
func ChartRatios(file string) ([]byte, error) {
	var lines []string
	for line := range strings.Lines(file) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	if len(lines) < 3 {
		return nil, errors.New("a chart needs a title, a note and a bar")
	}
	c := chart{title: lines[0], note: lines[1]}
	for _, line := range lines[2:] {
		fields := strings.Split(line, "|")
		ratio, err := strconv.ParseFloat(strings.TrimSpace(fields[len(fields)-1]), 64)
		if len(fields) != 3 || err != nil || !(ratio > 0) {
			return nil, fmt.Errorf("%q is not of the form \"workload | peer | ratio\"", line)
		}
		c.bars = append(c.bars, bar{strings.TrimSpace(fields[0]), strings.TrimSpace(fields[1]), ratio})
	}
	return c.draw(), nil
}

// draw gives the chart its own background, so that it can be read on a dark page.
func (c chart) draw() []byte {
	largest := 1.0
	for _, b := range c.bars {
		largest = max(largest, b.ratio)
	}
	var bars bytes.Buffer
	text := func(x, y float64, attributes, s string) {
		fmt.Fprintf(&bars, "<text x=\"%.0f\" y=\"%.0f\"%s>%s</text>\n", x, y, attributes, html.EscapeString(s))
	}
	text(12, 24, ` font-size="15" font-weight="bold"`, c.title)
	y, scale := float64(barsTop-rowGap), barsWidth/largest
	for i, b := range c.bars {
		if i == 0 || c.bars[i-1].workload != b.workload {
			y += rowGap
			text(12, y+11, "", b.workload)
		}
		product, _, _ := strings.Cut(b.peer, " ")
		text(barsLeft-6, y+11, ` text-anchor="end" fill="#555"`, b.peer)
		fmt.Fprintf(&bars, "<rect x=\"%d\" y=\"%.0f\" width=\"%.0f\" height=\"%d\" fill=\"%s\"/>\n", barsLeft, y, b.ratio*scale, barHeight, peerColors[product])
		text(barsLeft+b.ratio*scale-5, y+11, ` text-anchor="end" fill="#fff" font-weight="bold"`, fmt.Sprintf("%.2f", b.ratio))
		y += barPitch
	}
	fmt.Fprintf(&bars, "<path d=\"M%.0f %d V%.0f\" stroke=\"#555\" stroke-dasharray=\"4 3\"/>\n", barsLeft+scale, barsTop-6, y)
	text(barsLeft+scale, barsTop-12, ` text-anchor="middle" fill="#555"`, "equal")
	text(12, y+18, ` font-size="11" fill="#555"`, c.note)
	return fmt.Appendf(nil, "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%.0f\" viewBox=\"0 0 %[1]d %.0[2]f\" font-family=\"sans-serif\" font-size=\"12\" fill=\"#222\">\n"+
		"<rect width=\"100%%\" height=\"100%%\" fill=\"#fff\"/>\n%s</svg>\n", chartWidth, y+30, bars.Bytes())
}
