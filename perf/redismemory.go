package perf

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"strconv"
)

// A redisItem is a kind of value whose memory use is compared. The field `command` returns the command that stores item
// i.
type redisItem struct {
	name    string
	count   int
	command func(i int) []string
	bar     float64
}

const (
	ofItem = "B/item"

	barStringMemory, barContainerMemory = 0.75, 0.8
)

// redisItems returns the kinds of values: strings, one large container of each type, and small containers of ten
// elements.
func redisItems() []redisItem {
	const most, scores, small = 2_000_000, 1_000_000, 10
	key := func(kind string, i int) string { return fmt.Sprintf("%s:%08d", kind, i) }
	return []redisItem{
		{"memory/strings", most, func(i int) []string { return []string{"SET", key("key", i), redisText} }, barStringMemory},
		{"memory/hash", most, func(i int) []string { return []string{"HSET", "hash", key("field", i), redisText} }, barContainerMemory},
		{"memory/zset", most, func(i int) []string {
			return []string{"ZADD", "board", strconv.Itoa(i * 7919 % scores), key("member", i)}
		}, barContainerMemory},
		{"memory/list", most, func(int) []string { return []string{"RPUSH", "list", redisText} }, barContainerMemory},
		{"memory/stream", most, func(int) []string { return []string{"XADD", "stream", "*", "field", redisText} }, barContainerMemory},
		{"memory/hashes-of-10", most, func(i int) []string { return []string{"HSET", key("hash", i/small), key("field", i%small), redisText} }, barContainerMemory},
		{"memory/zsets-of-10", most, func(i int) []string {
			return []string{"ZADD", key("board", i/small), strconv.Itoa(i * 7919 % scores), key("member", i)}
		}, barContainerMemory},
		{"memory/lists-of-10", most, func(i int) []string { return []string{"RPUSH", key("list", i/small), redisText} }, barContainerMemory},
	}
}

// redisMemory compares the memory of items in otherwise empty servers.
func (o *Options) redisMemory(report *Report) error {
	for _, r := range redisItems() {
		if !o.wants(r.name) {
			continue
		}
		c, err := o.redisPair()
		if err != nil {
			return err
		}
		f := Figure{Row: r.name, What: ofItem, Ours: c.ours.name, Peer: c.peer.name, Bar: r.bar}
		ours, err := c.ours.bytesPerItem(&r)
		other, err2 := c.peer.bytesPerItem(&r)
		if err := errors.Join(err, err2, c.stop()); err != nil {
			return err
		}
		f.OursAt, f.PeerAt = []float64{ours}, []float64{other}
		report.Redis = append(report.Redis, f)
		o.logFigure(&f)
	}
	return nil
}

// bytesPerItem stores a row's items and returns the server's growth per item. The first items are not counted, because
// they also page in code and allocate buffers.
func (s *side) bytesPerItem(r *redisItem) (float64, error) {
	first := r.count / 10
	if err := s.store(r, 0, first); err != nil {
		return 0, err
	}
	before, err := s.Memory()
	if err != nil {
		return 0, err
	}
	if err := s.store(r, first, r.count); err != nil {
		return 0, err
	}
	after, err := s.Memory()
	return float64(after.RSS-before.RSS) / float64(r.count-first), err
}

// store sends a row's commands for the items from `first` to `end`, and reads the replies concurrently.
func (s *side) store(r *redisItem, first, end int) error {
	conn, err := net.Dial(s.Network, s.Address)
	if err != nil {
		return err
	}
	defer conn.Close()
	sent := make(chan error, 1)
	go func() {
		w := bufio.NewWriterSize(conn, 64<<10)
		var b []byte
		for i := first; i < end; i++ {
			b = appendCommand(b[:0], r.command(i))
			w.Write(b) // Flush reports any write error
		}
		sent <- w.Flush()
	}()
	replies := bufio.NewReader(conn)
	for range end - first {
		line, err := replies.ReadSlice('\n')
		switch {
		case err != nil:
			return err
		case line[0] == '-':
			return fmt.Errorf("%w: %s: %s: %s", ErrMeasurement, r.name, s.name, line)
		case line[0] == '$': // the reply to XADD; the ID is on the next line
			if _, err = replies.ReadSlice('\n'); err != nil {
				return err
			}
		}
	}
	return <-sent
}

// appendCommand appends a request in Redis's protocol.
func appendCommand(b []byte, words []string) []byte {
	b = fmt.Appendf(b, "*%d\r\n", len(words))
	for _, w := range words {
		b = fmt.Appendf(b, "$%d\r\n%s\r\n", len(w), w)
	}
	return b
}
