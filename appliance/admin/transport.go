package admin

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/pandabeardb/panda/wire"
)

// transportMetrics are the metrics that no exporter defines: failed logins, and the outcomes of TLS connections and
// datagrams.
type transportMetrics struct {
	auth, tls, datagrams *prometheus.Desc
}

func newTransportMetrics() transportMetrics {
	return transportMetrics{
		auth:      prometheus.NewDesc("panda_authentications_total", "Authentication attempts by clients.", []string{"outcome"}, nil),
		tls:       prometheus.NewDesc("panda_tls_events_total", "Full handshakes, failed handshakes, and connections closed because of a bad record.", []string{"event"}, nil),
		datagrams: prometheus.NewDesc("panda_udp_datagrams_total", "Datagrams by outcome: read, written, refused (source not allowed), capped (source over its rate limit), unsent (rejected by the system).", []string{"fate"}, nil),
	}
}

func (m *transportMetrics) describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{m.auth, m.tls, m.datagrams} {
		out <- d
	}
}

// add adds the values.
func (m *transportMetrics) add(t *wire.Transport, g rows, add adder) {
	attempts, _ := number(g["auth_cmds"])
	failures, _ := number(g["auth_errors"])
	add(m.auth, counter, max(0, attempts-failures), "success")
	add(m.auth, counter, failures, "failure")
	for _, v := range []struct {
		desc  *prometheus.Desc
		value int64
		label string
	}{
		{m.tls, t.TLSNewSessions, "new_session"},
		{m.tls, t.TLSHandshakeErrors, "handshake_error"},
		{m.tls, t.TLSRecordErrors, "record_error"},
		{m.datagrams, t.Datagrams.Read, "read"},
		{m.datagrams, t.Datagrams.Written, "written"},
		{m.datagrams, t.Datagrams.Refused, "refused"},
		{m.datagrams, t.Datagrams.Capped, "capped"},
		{m.datagrams, t.Datagrams.Unsent, "unsent"},
	} {
		add(v.desc, counter, float64(v.value), v.label)
	}
}
