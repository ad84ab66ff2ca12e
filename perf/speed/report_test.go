package speed

import (
	"encoding/xml"
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "draw perf/results/sql.svg again")

func TestSQLChartShowsTheResults(t *testing.T) {
	const source, target = "../results/sql.txt", "../results/sql.svg"
	ratios, err := os.ReadFile(source)
	if err != nil {
		t.Fatal(err)
	}
	want, err := ChartRatios(string(ratios))
	if err == nil && *rewrite {
		err = os.WriteFile(target, want, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(target); string(got) != string(want) {
		t.Errorf("%s does not show %s (%v): run this test with -rewrite", target, source, err)
	}
}

func TestMalformedRatiosAreRefused(t *testing.T) {
	for _, line := range []string{"", "insert | 0.5", "insert | MySQL | fast", "insert | MySQL | 0", "insert | MySQL | NaN"} {
		if _, err := ChartRatios("title\nnote\n" + line); err == nil {
			t.Errorf("%q was drawn", line)
		}
	}
}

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
