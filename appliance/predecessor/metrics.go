package predecessor

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
)

// metricsBytesMax is a hundred times the size of the metrics of a node with all protocols.
const metricsBytesMax = 16 << 20

// metrics maps each series to its value. The key is the series' name and labels, in Prometheus's text format.
type metrics map[string]float64

// scrape returns the metrics of the first listener that has them, or none.
func scrape(listeners []Listener) metrics {
	for _, l := range listeners {
		if m := (metrics{}); l.talk(m.read) == nil {
			return m
		}
	}
	return nil
}

func (m metrics) read(conn net.Conn) error {
	io.WriteString(conn, "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n") // if that fails, so does the read
	response, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, metricsBytesMax)), nil)
	if err != nil {
		return err
	}
	text, err := io.ReadAll(response.Body)
	for line := range strings.Lines(string(text)) {
		if space := strings.LastIndexByte(line, ' '); space > 0 && line[0] != '#' {
			m[line[:space]], _ = strconv.ParseFloat(strings.TrimSpace(line[space:]), 64)
		}
	}
	return err
}
