package consensus

import (
	"errors"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/pandabeardb/panda/cluster/raftlog"
	"github.com/pandabeardb/panda/disk/dio"
)

// defaultPieceSize limits the size of an entry and of a message, so that heartbeats can be sent between the pieces of a
// large proposal.
const defaultPieceSize = 1 << 20

// The last byte of a piece holds these flags.
const (
	pieceFirst = 1 << iota
	pieceLast
)

// isPiece reports whether an entry holds part or all of a proposal.
func isPiece(e raftlog.Entry) bool { return e.Type == byte(pb.EntryNormal) && len(e.Data) > 0 }

// continues reports whether an entry is a piece of a proposal and more pieces follow it.
func continues(e raftlog.Entry) bool { return isPiece(e) && e.Data[len(e.Data)-1]&pieceLast == 0 }

// splitProposal copies a proposal into entries.
func splitProposal(data []byte, pieceSize int) (entries []*pb.Entry) {
	for flags := byte(pieceFirst); flags&pieceLast == 0; flags &^= pieceFirst {
		n := min(len(data), pieceSize)
		if n == len(data) {
			flags |= pieceLast
		}
		entries = append(entries, &pb.Entry{Data: append(append(make([]byte, 0, n+1), data[:n]...), flags)})
		data = data[n:]
	}
	return entries
}

// readProposals returns the proposals in the index range [from, to], limited to countMax proposals and about applyBytes
// bytes. The range must not end inside a proposal. The result `end` is the last entry that was read.
func readProposals(log *raftlog.Log, from, to uint64, countMax int) (proposals []Entry, end uint64, err error) {
	bytesMax := applyBytes
	var entries []raftlog.Entry
	var pieces [][]byte
	for end = from - 1; end < to && (bytesMax > 0 || len(pieces) > 0); {
		if entries, err = log.Entries(entries[:0], end+1, to+1, int64(max(bytesMax, 1))); err != nil {
			return nil, 0, err
		}
		for _, e := range entries {
			end, bytesMax = e.Index, bytesMax-len(e.Data)
			if !isPiece(e) {
				pieces = pieces[:0] // discard earlier pieces: their leader failed before it replicated the last piece
				continue
			}
			data := e.Data[:len(e.Data)-1]
			switch flags := e.Data[len(data)]; {
			case flags == pieceFirst|pieceLast:
				proposals = append(proposals, Entry{e.Index, data})
			case flags == pieceLast:
				proposals, pieces = append(proposals, Entry{e.Index, slices.Concat(append(pieces, data)...)}), pieces[:0]
			default:
				pieces = append(pieces, data)
			}
			if len(proposals) == countMax {
				return proposals, end, nil
			}
		}
	}
	return proposals, end, nil
}

// ReadLog reads the log of a closed replica, and passes every proposal after the given index, committed or not, to the
// callback. If the log has been trimmed past that index, the first proposal may be incomplete.
func ReadLog(fs dio.FS, after uint64, each func(Entry)) error {
	log, err := raftlog.Open(fs, raftlog.Options{})
	if err != nil {
		return err
	}
	base, last := log.Bounds()
	for end := max(after, base); end < last && err == nil; {
		var proposals []Entry
		proposals, end, err = readProposals(log, end+1, last, 0)
		for _, p := range proposals {
			each(p)
		}
	}
	return errors.Join(err, log.Close())
}

// A proposal is in flight until `done` is closed.
type proposal struct {
	index uint64
	err   error
	done  chan struct{}
}

func (p *proposal) finish(err error) {
	p.err = err
	close(p.done)
}

// propose appends the pieces of a proposal to the log, if the state machine still leads in the given term. If the state
// machine no longer leads in that term, propose returns nil.
func (c *core) propose(term uint64, pieces []*pb.Entry) (p *proposal) {
	l := c.leading
	if l == nil || !l.accepting || l.term != term {
		return nil
	}
	defer c.catchFault()
	p = &proposal{index: c.last + uint64(len(pieces)), done: make(chan struct{})}
	l.proposals, l.unpublished = append(l.proposals, p), append(l.unpublished, p.index)
	for _, peer := range l.peers {
		peer.credit(entryBytes(pieces))
	}
	if err := c.raft.Step(&pb.Message{Type: pb.MsgProp.Enum(), From: new(uint64(c.id)), Entries: pieces}); err != nil {
		c.abdicate(err.Error())
	}
	c.advance()
	return p
}

func (l *leadership) noteCommitted(index uint64) {
	l.established = true
	if len(l.proposals) > 0 && l.proposals[0].index == index {
		l.proposals[0].finish(nil)
		l.proposals = slices.Delete(l.proposals, 0, 1)
	}
}

// publish records that the leader's state machine has made the proposals up to `index` visible.
func (c *core) publish(index uint64) {
	if l := c.leading; l != nil {
		defer c.catchFault()
		l.unpublished = slices.DeleteFunc(l.unpublished, func(i uint64) bool { return i <= index })
		c.advance()
	}
}

func entryBytes(entries []*pb.Entry) (size int64) {
	for _, e := range entries {
		size += int64(len(e.GetData()))
	}
	return size
}
