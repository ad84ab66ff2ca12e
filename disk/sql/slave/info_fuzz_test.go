package slave

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// FuzzInfo reads its input as master.info, relay-log.info and an UNTIL condition. What is accepted must read back after
// it is written again.
func FuzzInfo(f *testing.F) {
	m := masterInfo{Master{Host: "h", Port: 3306, SSL: true, IgnoreServerIDs: []uint32{2, 3}}, disk.LogPosition{File: "log.000001", Offset: 4}}
	f.Add(m.format())
	m.DelaySeconds = 5
	f.Add(m.format())
	f.Add("./relay.000002\n120\nlog.000001\n4\n")
	f.Add(Until{master: m.received}.Encode())
	linesOf := func(text string) []string { return strings.Split(strings.TrimSuffix(text, "\n"), "\n") }
	f.Fuzz(func(t *testing.T, text string) {
		var m, m2 masterInfo
		if m.parse(linesOf(text)) == nil {
			if err := m2.parse(linesOf(m.format())); err != nil || m2.format() != m.format() {
				t.Fatalf("%q reads back as %q, %v", m.format(), m2.format(), err)
			}
		}
		var p, p2 progress
		if p.parse(linesOf(text)) == nil {
			if err := p2.parse(linesOf(formatLines(p.relay.File, p.relay.Offset, p.master.File, p.master.Offset))); err != nil || p2 != p {
				t.Fatalf("%+v reads back as %+v, %v", p, p2, err)
			}
		}
		if u, err := DecodeUntil(text); err == nil && u.valid() {
			if again, err := DecodeUntil(u.Encode()); err != nil || again != u {
				t.Fatalf("%+v reads back as %+v, %v", u, again, err)
			}
		}
	})
}
