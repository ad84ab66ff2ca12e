package forward

import (
	"bytes"
	"math/rand/v2"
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
	mergeArray            // concatenates arrays of one element each
	mergeKeys             // concatenates arrays, but omits keys that the replying node does not own
	mergeScan             // a single SCAN reply; at the end of a node's scan, the returned cursor points to the next node
	mergeSkip             // drops the replies that precede the reply to EXEC
	mergeCounts           // adds the counts in arrays of names and counts
	mergeUnion            // concatenates arrays without duplicates
	mergeRandom           // picks one of the replies that are not null
)

// writeRedis merges the parts' replies and writes the result.
func writeRedis(out *wire.Out, parts []*part) {
	first := parts[0]
	if first.quiet {
		return
	}
	for _, p := range parts {
		if text := p.redisError(); text != nil {
			out.Buf = append(out.Buf, text...)
			return
		}
	}
	w, ok := resp.Writer{Buf: out.Buf, RESP3: Protocol(first.target.Protocol) == Redis3}, true
	switch first.merge {
	case mergeList:
		w.Array(len(parts))
		for _, p := range parts {
			w.Buf = append(w.Buf, p.call.Reply...)
		}
	case mergeSum:
		ok = writeSum(&w, parts)
	case mergeArray, mergeKeys:
		ok = writeElements(&w, parts)
	case mergeCounts:
		ok = writeCounts(&w, parts)
	case mergeUnion:
		ok = writeUnion(&w, parts)
	case mergeRandom:
		w.Buf = append(w.Buf, pickReply(parts)...)
	case mergeScan:
		ok = first.writeScan(&w)
	case mergeSkip:
		first.writeExec(&w)
	default:
		w.Buf = append(w.Buf, first.call.Reply...)
	}
	if !ok {
		w.Buf = append(w.Buf[:len(out.Buf)], redisMalformed...)
	}
	out.Buf = w.Buf
}

// writeExec writes the reply to EXEC. The client has got QUEUED from its own node, so if the owner has refused a command,
// EXEC gives the reason.
func (p *part) writeExec(w *resp.Writer) {
	reply, reason := p.call.Reply, []byte(nil)
	for range p.skip {
		n := bytes.IndexByte(reply, '\n') + 1
		if reason == nil && n > 0 && reply[0] == '-' {
			reason = reply[1:n]
		}
		reply = reply[n:]
	}
	if reason != nil && string(reply) == redisAbort {
		w.Buf, reply = append(w.Buf, "-EXECABORT Transaction discarded because of: "...), reason
	}
	w.Buf = append(w.Buf, reply...)
}

// elements returns the elements of a part's reply. ok is false unless the reply is one complete aggregate.
func (p *part) elements() (list []resp.Value, ok bool) {
	v, n, _ := resp.ParseValue(p.call.Reply)
	return v.Values, n == len(p.call.Reply) && (v.Kind == '*' || v.Kind == '~' || v.Kind == '%')
}

// writeSum adds integer replies. Like the following functions, it returns false if a reply has another form.
func writeSum(w *resp.Writer, parts []*part) bool {
	sum := int64(0)
	for _, p := range parts {
		digits, isWhole := bytes.CutSuffix(p.call.Reply[1:], []byte("\r\n"))
		n, ok := resp.ParseInt(digits)
		if !ok || !isWhole || p.call.Reply[0] != ':' {
			return false
		}
		sum += n
	}
	w.Int(sum)
	return true
}

// writeCounts writes the reply to PUBSUB NUMSUB.
func writeCounts(w *resp.Writer, parts []*part) bool {
	var sums []resp.Value
	for _, p := range parts {
		list, ok := p.elements()
		if !ok || p != parts[0] && len(list) != len(sums) {
			return false
		}
		if p == parts[0] {
			sums = list
			continue
		}
		for i := 1; i < len(sums); i += 2 {
			a, isCount := resp.ParseInt(sums[i].Text)
			b, ok := resp.ParseInt(list[i].Text)
			if !isCount || !ok || sums[i].Kind != ':' {
				return false
			}
			sums[i].Text = strconv.AppendInt(nil, a+b, 10)
		}
	}
	w.Array(len(sums))
	for _, v := range sums {
		w.Value(v)
	}
	return true
}

// writeUnion writes the reply to PUBSUB CHANNELS.
func writeUnion(w *resp.Writer, parts []*part) bool {
	mark, seen := w.Mark(), map[string]bool{}
	for _, p := range parts {
		list, ok := p.elements()
		if !ok {
			return false
		}
		for _, v := range list {
			if !seen[string(v.Text)] {
				seen[string(v.Text)] = true
				w.Value(v)
			}
		}
	}
	w.InsertArray(mark, len(seen))
	return true
}

// pickReply returns the reply to RANDOMKEY.
func pickReply(parts []*part) []byte {
	reply, n := parts[0].call.Reply, 0
	for _, p := range parts {
		if b := p.call.Reply; b[0] == '$' && !bytes.HasPrefix(b, []byte("$-1")) {
			if n++; rand.IntN(n) == 0 {
				reply = b
			}
		}
	}
	return reply
}

// redisError returns the error reply for a part, or nil if it succeeded.
func (p *part) redisError() []byte {
	switch reply := p.call.Reply; {
	case p.call.State == link.Failed:
		return []byte(redisBroken)
	case p.once && p.call.State != link.Answered && p.call.State != link.Closed:
		return abortedExecReply(Protocol(p.target.Protocol) == Redis3)
	case p.call.State == link.Moved || p.call.State == link.Unsent || len(reply) == 0:
		return []byte(redisAway)
	case bytes.HasPrefix(reply, []byte("-ERR unknown command '"+command.AsUser)):
		return []byte(redisNoACL)
	case reply[0] == '-':
		return reply
	}
	return nil
}

// writeElements concatenates array replies.
func writeElements(w *resp.Writer, parts []*part) bool {
	mark, n := w.Mark(), 0
	for _, p := range parts {
		list, ok := p.elements()
		if !ok || parts[0].merge == mergeArray && len(list) != 1 {
			return false
		}
		n += p.writeOwned(w, list)
	}
	w.InsertArray(mark, n)
	return true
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
func (p *part) writeScan(w *resp.Writer) bool {
	list, ok := p.elements()
	if !ok || len(list) != 2 {
		return false
	}
	cursor, ok := resp.ParseCursor(list[0].Text)
	if !ok {
		return false
	}
	if cursor != 0 {
		cursor |= p.scan.same
	} else {
		cursor = p.scan.next
	}
	w.Array(2)
	w.BulkString(resp.FormatCursor(cursor))
	mark := w.Mark()
	w.InsertArray(mark, p.writeOwned(w, list[1].Values))
	return true
}
