package admin

import (
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/pandabeardb/panda/appliance/status"
)

// collector converts a statistics snapshot to metrics. Each scrape takes one snapshot.
type collector struct {
	server  *Server
	metrics []*prometheus.Desc // one for each entry of the table `memcached`

	up, version, build, memory, hold, scrape *prometheus.Desc

	transport transportMetrics
	persist   persistDescs
	flash     flashDescs
}

// metrics returns the handler of /metrics: the registry's series, then those of Source.Metrics.
func (s *Server) metrics() http.Handler {
	registered := promhttp.HandlerFor(s.registry(), promhttp.HandlerOpts{
		ErrorHandling:      promhttp.HTTPErrorOnError,
		DisableCompression: true, // the response never leaves the host
	})
	scrapes := make(chan struct{}, scrapesMax)
	return http.TimeoutHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case scrapes <- struct{}{}:
			defer func() { <-scrapes }()
		default:
			http.Error(w, "too many scrapes at once", http.StatusServiceUnavailable)
			return
		}
		r.Header.Set("Accept", "text/plain") // Source.Metrics appends text in this format
		registered.ServeHTTP(w, r)
		if s.source.Metrics == nil {
			return
		}
		var text []byte
		_ = s.ask(func() { text = s.source.Metrics(make([]byte, 0, s.metricsBytes.Load()), new(*s.scraped.Load())) }) // a stopping node is reported by memcached_up
		s.metricsBytes.Store(int64(len(text) + len(text)/16))
		w.Write(text)
	}), scrapeTimeout, "the scrape took too long\n")
}

// registry holds the series of memcache, the keyspace and the process.
func (s *Server) registry() *prometheus.Registry {
	r := prometheus.NewRegistry()
	r.MustRegister(newCollector(s), collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return r
}

func newCollector(s *Server) *collector {
	c := &collector{
		server:  s,
		up:      prometheus.NewDesc("memcached_up", "1 if the server answers.", nil, nil),
		version: prometheus.NewDesc("memcached_version", "The emulated memcached version.", []string{"version"}, nil),
		build:   prometheus.NewDesc("panda_build_info", "The version of panda.", []string{"version"}, nil),
		memory:  prometheus.NewDesc("panda_memory_bytes", "Memory of the store, by use. The sum equals the limit, or exceeds it while the store shrinks to a smaller limit.", []string{"use"}, nil),
		hold:    prometheus.NewDesc("panda_longest_lock_seconds", "The longest time that a Redis command or a sweep has held key locks, since the start or the last reset of statistics.", nil, nil),
		scrape:  prometheus.NewDesc("panda_scrape_duration_seconds", "Time taken to collect these statistics.", nil, nil),

		transport: newTransportMetrics(),
		persist:   newPersistDescs(),
		flash:     newFlashDescs(),
	}
	shared := map[string]*prometheus.Desc{}
	for i := range memcached {
		m := &memcached[i]
		if shared[m.name] == nil {
			shared[m.name] = prometheus.NewDesc("memcached_"+m.name, m.help, m.labelNames(), nil)
		}
		c.metrics = append(c.metrics, shared[m.name])
	}
	return c
}

// Describe implements prometheus.Collector. It omits the histograms, which the registry discovers when they are
// collected.
func (c *collector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.up, c.version, c.build, c.memory, c.hold, c.scrape} {
		out <- d
	}
	c.transport.describe(out)
	c.persist.describe(out)
	for _, m := range archiveMetrics {
		out <- m.desc
	}
	c.flash.describe(out)
	for i, d := range c.metrics {
		if i == 0 || d != c.metrics[i-1] {
			out <- d
		}
	}
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(out chan<- prometheus.Metric) {
	if source := &c.server.source; source.Snapshot == nil {
		c.server.scraped.Store(&status.Reading{})
		out <- prometheus.MustNewConstMetric(c.build, gauge, 1, source.Version)
		return
	}
	var ready []prometheus.Metric
	up := 1.0
	if c.server.ask(func() { ready = c.ask() }) != nil {
		up = 0
	}
	out <- prometheus.MustNewConstMetric(c.up, gauge, up)
	for _, m := range ready {
		out <- m
	}
}

// ask reads the node's metrics. It holds the gate, so it must not wait for a client.
func (c *collector) ask() (out []prometheus.Metric) {
	source, start := &c.server.source, time.Now()
	snapshot := source.Snapshot()
	t := newTables(&snapshot)
	c.server.scraped.Store(new(status.FromTables(status.Tables{General: status.Rows(t.general), Settings: status.Rows(t.settings)})))
	add := func(d *prometheus.Desc, kind prometheus.ValueType, v float64, labels ...string) {
		out = append(out, prometheus.MustNewConstMetric(d, kind, v, labels...))
	}
	for i := range memcached {
		c.add(&memcached[i], c.metrics[i], &t, add)
	}
	add(c.version, gauge, 1, t.general["version"])
	add(c.build, gauge, 1, source.Version)
	memory := source.Memory()
	add(c.hold, gauge, memory.LongestHold.Seconds())
	add(c.memory, gauge, float64(memory.IndexBytes), "index")
	add(c.memory, gauge, float64(memory.UsedBytes-memory.IndexBytes), "items")
	add(c.memory, gauge, float64(max(0, memory.LimitBytes-memory.UsedBytes)), "free")
	if source.Transport != nil {
		transport := source.Transport()
		c.transport.add(&transport, t.general, add)
	}
	var histograms []Histogram
	if source.Histograms != nil {
		histograms = source.Histograms()
	}
	if p := source.persisted(); p != nil {
		c.persist.add(p, time.Now().UnixMilli(), add)
		histograms = append(histograms, persistHistograms(p)...)
	}
	addArchive(source.archived(), add)
	if source.Flash != nil {
		flash := source.Flash()
		c.flash.add(&flash, add)
	}
	for _, h := range histograms {
		out = append(out, h.metric())
	}
	add(c.scrape, gauge, time.Since(start).Seconds())
	return out
}

// adder receives one metric value.
type adder = func(d *prometheus.Desc, kind prometheus.ValueType, v float64, labels ...string)

// add adds the values of one row.
func (c *collector) add(m *metric, d *prometheus.Desc, t *tables, add adder) {
	labels := strings.Fields(m.labels)
	one := func(r rows, labels []string) {
		if v, ok := m.value(r); ok {
			add(d, m.kind, v, labels...)
		}
	}
	each := func(c classes) {
		for class, r := range c {
			one(r, append([]string{class}, labels...))
		}
	}
	switch m.from {
	case general:
		one(t.general, labels)
	case settings:
		if !strings.HasPrefix(m.name, crawling) || t.settings["lru_crawler"] == "yes" {
			one(t.settings, labels)
		}
	case totals:
		one(t.totals, labels)
	case items:
		each(t.items)
	case slabs:
		each(t.slabs)
	}
}

// metric converts the histogram to Prometheus's form, with cumulative buckets.
func (h *Histogram) metric() prometheus.Metric {
	buckets := make(map[float64]uint64, len(h.Bounds))
	total := uint64(0)
	for i, bound := range h.Bounds {
		total += h.Counts[i]
		buckets[bound] = total
	}
	total += h.Counts[len(h.Bounds)]
	return prometheus.MustNewConstHistogram(prometheus.NewDesc(h.Name, h.Help, nil, nil), total, h.Sum, buckets)
}
