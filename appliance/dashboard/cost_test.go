package dashboard_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/demo/demotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// watch imitates a metrics scraper and a console that shows its Statements page, until the returned function is called.
func watch(b tab) (stop func()) {
	ctx, cancel := context.WithCancel(b.Context())
	var running sync.WaitGroup
	running.Go(func() {
		tick := time.NewTicker(time.Second / 2)
		defer tick.Stop()
		for i := 0; ; i++ {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			switch i % 4 {
			case 0, 2:
				if _, err := demotest.Fetch("http://" + b.demo.Admin + "/metrics"); err != nil {
					b.Error(err)
				}
			case 1:
				demotest.Fetch("http://" + b.demo.Admin + "/console/api/overview?since=99999999999999")
				b.want(`"statements"`, "statements", object{})
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// TestCostOfWatching compares the CPU time per request with and without watchers, in alternating rounds.
func TestCostOfWatching(t *testing.T) {
	testenv.BenchOnly(t)
	d := demotest.Start(t, "--no-load")
	root := login(t, d, "mysql", "root", "")
	for protocol, address := range map[string]string{"memcache": d.Addresses["memcache"], "redis": "redis://" + d.Addresses["redis"], "mysql": "mysql://" + d.Addresses["mysql"]} {
		t.Run(protocol, func(t *testing.T) {
			cost := func(args ...string) float64 {
				before := d.Status(t)
				if out, err := demotest.Run(t, append([]string{"bench", address, "-c", "16", "-k", "10000", "--ratio", "1:0"}, args...)...); err != nil {
					t.Fatal(err, out)
				}
				after := d.Status(t)
				report := after.Since(&before)
				return report.CPU / report.Protocol(protocol).Requests
			}
			cost("-d", "200ms")
			var ratios []float64
			for round := range 5 {
				var costs [2]float64 // alone, watched
				for _, watched := range []int{round % 2, 1 - round%2} {
					stop := func() {}
					if watched == 1 {
						stop = watch(root)
					}
					costs[watched] = cost("--fill=false", "-d", "1900ms") // two scrapes and one poll
					stop()
				}
				ratios = append(ratios, costs[1]/costs[0])
			}
			slices.Sort(ratios)
			if t.Logf("ratios %.3f", ratios); ratios[len(ratios)/2] >= 1.02 {
				t.Error("an open console costs 2 % or more")
			}
		})
	}
}
