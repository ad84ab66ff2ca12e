package dashboard

import (
	"encoding/json"
	"math"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/pandabeardb/panda/appliance/status"
)

const (
	sampleEvery = 10 * time.Second        // while no console is open
	sampleFresh = 1500 * time.Millisecond // an open page asks every 2 s; several pages share the samples
	historyMS   = 3600_000
)

// A point holds the value of each series at one time; NaN where there is none.
type point struct {
	timeMS int64
	values []float32
}

// history holds the last hour of a node's state.
type history struct {
	read func() (*status.Reading, error)

	mu      sync.Mutex
	sampled time.Time
	last    *status.Reading
	report  *status.Report
	points  []point
	events  events
}

// sample reads the node's state, unless the last sample is still fresh. It fails only if the node is stopping.
func (h *history) sample() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.last != nil && time.Since(h.sampled) < sampleFresh {
		return nil
	}
	now, err := h.read()
	if err != nil {
		return err
	}
	report := now.Since(h.last)
	report.Classes, report.Runs, report.Loops = nil, nil, nil // no page shows them
	h.events.compare(h.report, report)
	h.sampled, h.last, h.report = time.Now(), now, report
	h.points = slices.DeleteFunc(h.points, func(p point) bool { return p.timeMS < now.TimeMS-historyMS || p.timeMS >= now.TimeMS })
	if !report.SinceStart {
		p := point{now.TimeMS, make([]float32, len(allSeries))}
		for i, s := range allSeries {
			p.values[i] = float32(s.value(report))
		}
		h.points = append(h.points, p)
	}
	return nil
}

// serve answers with the last report, the events, and the points that are newer than the request's `since` parameter.
func (h *history) serve(w http.ResponseWriter, r *http.Request, namesKeys bool) {
	if err := h.sample(); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	since, _ := strconv.ParseInt(r.URL.Query().Get("since"), 10, 64) // missing: all
	reply := struct {
		Report *status.Report    `json:"report"`
		Series []string          `json:"series"`
		Points []json.RawMessage `json:"points"` // the time in milliseconds, then a value for each series
		Events []event           `json:"events"`
	}{Points: []json.RawMessage{}}
	for _, s := range allSeries {
		reply.Series = append(reply.Series, s.name)
	}
	h.mu.Lock()
	reply.Report, reply.Events = h.report, slices.Clone(h.events)
	for _, p := range h.points {
		if p.timeMS > since {
			reply.Points = append(reply.Points, p.json())
		}
	}
	h.mu.Unlock()
	if !namesKeys {
		reply.Report = new(*reply.Report)
		reply.Report.HotKeys = reply.Report.HotKeys.WithoutNames()
	}
	writeJSON(w, &reply)
}

func (p *point) json() []byte {
	b := strconv.AppendInt([]byte{'['}, p.timeMS, 10)
	for _, v := range p.values {
		if b = append(b, ','); math.IsNaN(float64(v)) || math.IsInf(float64(v), 0) {
			b = append(b, "null"...)
		} else {
			b = strconv.AppendFloat(b, float64(v), 'g', -1, 32)
		}
	}
	return append(b, ']')
}
