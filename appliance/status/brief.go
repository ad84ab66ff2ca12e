package status

import (
	"fmt"
	"time"

	"github.com/pandabeardb/panda/appliance/console"
)

// The brief page leaves one line of a standard terminal for the prompt.
const (
	briefWidth  = 80
	briefHeight = 23
)

// Brief formats the health and the main figures as one screen. Many findings push the last lines off that screen.
// `source` is the address that was queried.
func (p *Report) Brief(source string) *console.Page {
	load := p.ratesTable()
	if len(p.Protocols) > 0 {
		load = p.protocolsTable()
	}
	page := &console.Page{Limit: console.Size{Width: briefWidth, Height: briefHeight}}
	page.Heading("%s at %s, up %s; %s", p.Server.release(), source, console.Span(p.Server.UptimeSeconds), p.period())
	p.health(page, briefHeight-3-max(len(p.Protocols), 1)) // the title and the table always fit
	page.Table(load)
	page.Line("")
	p.replicationLines(page)
	p.resourceLines(page)
	page.Line("process: pid %d, %s", p.Server.PID, p.load())
	p.IO.describe(page)
	page.Line("Add --all for details, such as hot keys and memory by size.")
	return page
}

// resourceLines has a line each for the keys' memory and disk, InnoDB and the archive.
func (p *Report) resourceLines(page *console.Page) {
	bytes := func(n int64) string { return console.Bytes(float64(n)) }
	if p.Server.hasKeys() {
		page.Line("keys: %s in %s of %s; %s evicted/s", console.Count(float64(p.Items.Current)), bytes(p.Memory.Used), bytes(p.Memory.Limit), console.Count(p.Rates.Evictions))
	}
	if k := p.Persist; k != nil {
		mode := "snapshots"
		if k.Fsync != "" {
			mode = fmt.Sprintf("%s of log, fsync %s", bytes(k.SegmentBytes), k.Fsync)
		}
		page.Line("disk: %s; %s free", mode, bytes(k.DiskFree))
	}
	if m := p.MySQL; m != nil {
		page.Line("mysql: %d transactions, %d lock waits; buffer pool %s of %s", m.Transactions, m.LockWaits, bytes(m.PoolDataBytes), bytes(m.PoolBytes))
	}
	if len(p.Archive) == 0 {
		return
	}
	through := p.Archive[0].ThroughMS
	for _, a := range p.Archive {
		through = min(through, a.ThroughMS)
	}
	if through == 0 {
		page.Line("archive: the first full copy since the start is not complete")
	} else {
		page.Line("archive: restores up to %s", time.UnixMilli(through).Format(time.DateTime))
	}
}
