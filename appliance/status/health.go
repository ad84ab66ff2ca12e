package status

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/appliance/console"
)

// health adds the verdict and the findings to a page, in at most linesMax lines. The most urgent findings come first.
func (p *Report) health(page *console.Page, linesMax int) {
	problems := slices.Concat(p.Problems, p.rateWarnings())
	if verdict := p.verdict(len(problems)); verdict != "" {
		page.Heading("%s", verdict)
		linesMax--
	}
	findings := slices.Concat(problems, p.OpenDoors)
	lines := findingLines(findings)
	for shown := len(findings) - 1; len(lines) > linesMax && shown > 0; shown-- {
		lines = append(findingLines(findings[:shown]), fmt.Sprintf("! … and %d more, which --all lists.", len(findings)-shown))
	}
	for _, line := range lines[:min(len(lines), linesMax)] {
		page.Line("%s", line)
	}
}

// verdict is empty for a server without findings that has only provided memcached's statistics, which do not show
// whether it is healthy.
func (p *Report) verdict(problems int) string {
	switch {
	case problems == 1:
		return "1 problem"
	case problems > 1:
		return fmt.Sprint(problems, " problems")
	case len(p.OpenDoors) > 0:
		return "Not secured"
	case len(p.Protocols) > 0:
		return "Healthy"
	}
	return ""
}

// rateWarnings describes the requests and connections that failed in the interval.
func (p *Report) rateWarnings() (list []Problem) {
	add := func(rate float64, text, advice string) {
		if rate > 0 {
			list = append(list, Problem{Text: console.Count(rate) + "/s: " + text, Advice: advice})
		}
	}
	add(p.Rates.Rejected, "connections are refused at the limit", "Raise memcache.connections (-c).")
	add(p.Rates.Refused, "stores are refused: too large, or no memory", "Raise the item size (-I) or the memory (-m).")
	add(p.Rates.AuthErrors, "clients fail to authenticate", "Check their passwords.")
	add(p.Rates.TLSErrors, "TLS connections fail", "Check the certificates, and that the clients use TLS.")
	add(p.Rates.UDPDropped, "datagrams are dropped", "The field udp of /status counts them by cause.")
	return list
}

// findingLines gives each finding its advice. Consecutive findings with the same advice share it.
func findingLines(findings []Problem) (lines []string) {
	for i, f := range findings {
		lines = append(lines, wrap("!", f.Text+".")...)
		if i == len(findings)-1 || findings[i+1].Advice != f.Advice {
			lines = append(lines, wrap(" ", f.Advice)...)
		}
	}
	return lines
}

// wrap breaks text into lines of briefWidth. The first line begins with a mark, and the others are indented.
func wrap(mark, text string) (lines []string) {
	line := mark
	for i, word := range strings.Fields(text) {
		if i > 0 && utf8.RuneCountInString(line+word) >= briefWidth {
			lines, line = append(lines, line), " "
		}
		line += " " + word
	}
	return append(lines, line)
}
