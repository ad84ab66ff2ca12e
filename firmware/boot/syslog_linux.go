package boot

import (
	"log/syslog"
	"strings"
	"time"
)

// syslogEvery is the interval between attempts to reach the server.
const syslogEvery = 2 * time.Second

// syslogTo returns a function that sends lines to a server at host:port by UDP, or at tcp://host:port. The function
// blocks until the network is up.
func syslogTo(address string) func(line string) {
	network := "udp"
	if rest, isTCP := strings.CutPrefix(address, "tcp://"); isTCP {
		network, address = "tcp", rest
	}
	var w *syslog.Writer
	return func(line string) {
		for w == nil {
			var err error
			if w, err = syslog.Dial(network, address, syslog.LOG_DAEMON|syslog.LOG_INFO, "panda"); err != nil {
				w = nil
				time.Sleep(syslogEvery)
			}
		}
		send := w.Info
		switch {
		case strings.Contains(line, "level=ERROR"):
			send = w.Err
		case strings.Contains(line, "level=WARN"):
			send = w.Warning
		}
		_ = send(line) // there is nowhere to report an error
	}
}
