package speed

import (
	"bytes"
	"fmt"
	"html"
	"slices"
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

var peerColors = map[string]string{"memcached": "#2a7f62", "Valkey": "#3b6ea5", "Redis": "#b5533c"}

// Chart draws the CPU ratios of panda with its defaults, as SVG. The chart has its own background, so
// that it can be read on a dark page.
func (r *Report) Chart() []byte {
	list := slices.DeleteFunc(r.comparisons(), func(c comparison) bool { return c.ours.Server != subject })
	largest := 1.0
	for _, c := range list {
		middle, _, _ := c.ratio(cpu)
		largest = max(largest, middle)
	}
	var bars bytes.Buffer
	text := func(x, y float64, attributes, s string) {
		fmt.Fprintf(&bars, "<text x=\"%.0f\" y=\"%.0f\"%s>%s</text>\n", x, y, attributes, html.EscapeString(s))
	}
	text(12, 24, ` font-size="15" font-weight="bold"`, "Panda's CPU time per request, as a share of the other server's (less is better)")
	y, scale := float64(barsTop-rowGap), barsWidth/largest
	for i, c := range list {
		if i == 0 || list[i-1].Row != c.Row {
			y += rowGap
			text(12, y+11, "", c.Name)
		}
		middle, _, _ := c.ratio(cpu)
		product, _, _ := strings.Cut(c.theirs.Server, " ")
		text(barsLeft-6, y+11, ` text-anchor="end" fill="#555"`, c.theirs.Server)
		fmt.Fprintf(&bars, "<rect x=\"%d\" y=\"%.0f\" width=\"%.0f\" height=\"%d\" fill=\"%s\"/>\n", barsLeft, y, middle*scale, barHeight, peerColors[product])
		text(barsLeft+middle*scale-5, y+11, ` text-anchor="end" fill="#fff" font-weight="bold"`, fmt.Sprintf("%.2f", middle))
		y += barPitch
	}
	fmt.Fprintf(&bars, "<path d=\"M%.0f %d V%.0f\" stroke=\"#555\" stroke-dasharray=\"4 3\"/>\n", barsLeft+scale, barsTop-6, y)
	text(barsLeft+scale, barsTop-12, ` text-anchor="middle" fill="#555"`, "equal")
	text(12, y+18, ` font-size="11" fill="#555"`, fmt.Sprintf("One thread, 50 connections over loopback, 100-byte values. %s; a system call takes %d ns.", r.Machine, r.SystemCallNS))
	return fmt.Appendf(nil, "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%.0f\" viewBox=\"0 0 %[1]d %.0[2]f\" font-family=\"sans-serif\" font-size=\"12\" fill=\"#222\">\n"+
		"<rect width=\"100%%\" height=\"100%%\" fill=\"#fff\"/>\n%s</svg>\n", chartWidth, y+30, bars.Bytes())
}
