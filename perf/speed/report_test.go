package speed

import (
	"encoding/xml"
	"slices"
	"strings"
	"testing"
)

func TestTableAndChart(t *testing.T) {
	series := func(server string, isPeer bool, times ...float64) Series {
		s := Series{Server: server, IsPeer: isPeer}
		for _, ns := range times {
			s.Samples = append(s.Samples, Sample{CPUNS: ns})
		}
		return s
	}
	r := &Report{Machine: "A & B", Rows: []Row{{Name: "Redis get", Series: []Series{
		series(subject, false, 10, 80, 30), series(unbatched, false, 20, 100, 100), series("Valkey 9.1.0", true, 20, 100, 100),
	}}}}
	var table strings.Builder
	if err := r.WriteTable(&table); err != nil || !strings.Contains(table.String(), "0.50 (0.30-0.80)") || !strings.Contains(table.String(), "1.00 (1.00-1.00)") {
		t.Errorf("the table does not show the rounds' ratios (%v):\n%s", err, &table)
	}
	var chart struct {
		Rectangles []struct {
			Width string `xml:"width,attr"`
		} `xml:"rect"`
		Texts []string `xml:"text"`
	}
	err := xml.Unmarshal(r.Chart(), &chart)
	if err != nil || len(chart.Rectangles) != 2 || chart.Rectangles[1].Width != "190" || !slices.Contains(chart.Texts, "0.50") {
		t.Errorf("want one bar of half the width (%v):\n%s", err, r.Chart())
	}
}
