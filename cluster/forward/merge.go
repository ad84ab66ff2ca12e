package forward

import (
	"bytes"
	"strconv"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A mergeKind selects how the replies of several nodes are merged into one.
type mergeKind uint8

const (
	mergeNone   mergeKind = iota
	mergeSum              // adds integers
	mergeList             // makes an array of the replies
	mergeSame             // all replies are equal
	mergeArray            // concatenates arrays
	mergeKeys             // likewise, but omits keys that the replying node does not own
	mergeScan             // a single SCAN reply; at the end of a node's scan, the returned cursor points to the next node
	mergeSkip             // drops the replies that precede the reply to EXEC
	mergeCounts           // adds the counts in arrays of names and counts
	mergeUnion            // concatenates arrays without duplicates
)

// writeRedis merges the parts' replies and writes the result.
func writeRedis(out *wire.Out, parts []*part) {
	first := parts[0]
	for _, p := range parts {
		if text := p.redisError(); text != nil {
			out.Buf = append(out.Buf, text...)
			return
		}
	}
	w := resp.Writer{Buf: out.Buf}
	switch first.merge {
	case mergeList:
		w.Array(len(parts))
		for _, p := range parts {
			w.Buf = append(w.Buf, p.call.Reply...)
		}
	case mergeSum:
		sum := int64(0)
		for _, p := range parts {
			n, _ := resp.ParseInt(bytes.TrimRight(p.call.Reply[1:], "\r\n"))
			sum += n
		}
		w.Int(sum)
	case mergeArray, mergeKeys:
		mark, n := w.Mark(), 0
		for _, p := range parts {
			n += p.writeElements(&w)
		}
		w.InsertArray(mark, n)
	case mergeCounts:
		writeCounts(&w, parts)
	case mergeUnion:
		writeUnion(&w, parts)
	case mergeScan:
		first.writeScan(&w)
	case mergeSkip:
		reply := first.call.Reply
		for range first.skip {
			reply = reply[bytes.IndexByte(reply, '\n')+1:]
		}
		w.Buf = append(w.Buf, reply...)
	default:
		w.Buf = append(w.Buf, first.call.Reply...)
	}
	out.Buf = w.Buf
}

// writeCounts writes the reply to PUBSUB NUMSUB.
func writeCounts(w *resp.Writer, parts []*part) {
	var sums []resp.Value
	for _, p := range parts {
		v, _, _ := resp.ParseValue(p.call.Reply)
		if sums == nil {
			sums = v.Values
			continue
		}
		for i := 1; i < min(len(sums), len(v.Values)); i += 2 {
			a, _ := resp.ParseInt(sums[i].Text)
			b, _ := resp.ParseInt(v.Values[i].Text)
			sums[i].Text = strconv.AppendInt(nil, a+b, 10)
		}
	}
	w.Array(len(sums))
	for _, v := range sums {
		w.Value(v)
	}
}

// writeUnion writes the reply to PUBSUB CHANNELS.
func writeUnion(w *resp.Writer, parts []*part) {
	mark, seen := w.Mark(), map[string]bool{}
	for _, p := range parts {
		list, _, _ := resp.ParseValue(p.call.Reply)
		for _, v := range list.Values {
			if !seen[string(v.Text)] {
				seen[string(v.Text)] = true
				w.Value(v)
			}
		}
	}
	w.InsertArray(mark, len(seen))
}

// redisError returns the error reply for a part, or nil if it succeeded.
func (p *part) redisError() []byte {
	switch reply := p.call.Reply; {
	case p.call.State == link.Failed:
		return []byte(redisBroken)
	case p.once && p.call.State != link.Answered && p.call.State != link.Closed:
		return p.abortedExecReply()
	case p.call.State == link.Moved || p.call.State == link.Unsent || len(reply) == 0:
		return []byte(redisAway)
	case bytes.HasPrefix(reply, []byte("-ERR unknown command '"+command.AsUser)):
		return []byte(redisNoACL)
	case reply[0] == '-':
		return reply
	}
	return nil
}

// writeElements writes the elements of an array reply.
func (p *part) writeElements(w *resp.Writer) (n int) {
	v, _, err := resp.ParseValue(p.call.Reply)
	if err != nil {
		return 0
	}
	return p.writeOwned(w, v.Values)
}

func (p *part) writeOwned(w *resp.Writer, list []resp.Value) (n int) {
	for _, v := range list {
		if p.table == nil || p.table.Owner(route.Slot(v.Text)) == p.node {
			w.Value(v)
			n++
		}
	}
	return n
}

// writeScan writes the reply to SCAN.
func (p *part) writeScan(w *resp.Writer) {
	v, _, err := resp.ParseValue(p.call.Reply)
	if err != nil || len(v.Values) != 2 {
		w.Error("ERR unexpected reply from another node")
		return
	}
	cursor, _ := resp.ParseCursor(v.Values[0].Text)
	if cursor != 0 {
		cursor |= uint64(p.node) << scanShift
	} else {
		cursor = uint64(p.next) << scanShift
	}
	w.Array(2)
	w.BulkString(resp.FormatCursor(cursor))
	mark := w.Mark()
	w.InsertArray(mark, p.writeOwned(w, v.Values[1].Values))
}
