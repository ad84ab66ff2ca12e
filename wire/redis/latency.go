package redis

import (
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/stats"
)

func latencyDoctor(c *command.Call) {
	srv := of(c).worker.server
	srv.latency.Doctor(c, srv.knobs.latencyNS.Load() == never)
}

// latencyHistogram replies with the distribution of command durations. The bucket bounds, in microseconds, are powers
// of two.
func latencyHistogram(c *command.Call) {
	srv := of(c).worker.server
	of(c).worker.stats.Publish()
	sum := srv.commandStats()
	mark, n := c.Mark(), 0
	show := func(r *command.Spec) {
		s := &sum[r.ID]
		if s.Took == nil || s.Calls == 0 {
			return
		}
		n++
		c.BulkString(r.Name)
		c.Map(2)
		c.BulkString("calls")
		c.Int(s.Calls)
		c.BulkString("histogram_usec")
		inner, m, seen, said := c.Mark(), 0, int64(0), int64(0)
		for limit, i := int64(1024), 0; i < len(s.Took) && said < s.Calls; limit *= 2 {
			for ; i < len(s.Took) && stats.BucketEnd(i) < limit; i++ {
				seen += s.Took[i]
			}
			if seen > said {
				c.Int(limit / 1000)
				c.Int(seen)
				m, said = m+1, seen
			}
		}
		c.InsertMap(inner, m)
	}
	if len(c.Args) == 2 {
		for _, r := range srv.table.Rows() {
			show(r)
		}
	}
	for _, name := range c.Args[2:] {
		if r := srv.table.Row(string(name)); r != nil {
			show(r)
			if len(r.Subcommands()) > 0 {
				for _, sub := range r.Subcommands() {
					show(sub)
				}
			}
		}
	}
	c.InsertMap(mark, n)
}
