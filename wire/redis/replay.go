package redis

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

var (
	// ErrReplay reports an unknown command.
	ErrReplay = errors.New("redis: unknown command")
	// ErrNotHeld reports that a command failed here although it had succeeded in Redis.
	ErrNotHeld = errors.New("redis: this server cannot store the data that a command wrote")
)

// Replayed counts the commands that Replay has run.
type Replayed struct {
	Commands, Failed int64
	FirstFailure     string
}

// Replay runs recorded commands before the event loops start. It calls the function `next` until that returns an error;
// io.EOF is the normal end. Like Redis, it continues after a failed command, unless the failure loses data.
func (s *Server) Replay(next func() ([][]byte, error)) (done Replayed, err error) {
	c := s.Open(0, wire.Peer{Network: "unix"}).(*session)
	defer c.Close(wire.ByPeer)
	c.follows, c.user, c.authenticated, c.denied = true, acl.New(s.table).Default(), true, false
	var out wire.Out
	for {
		args, err := next()
		if err == io.EOF {
			return done, nil
		}
		if err != nil {
			return done, err
		}
		if row := s.table.Find(args); row == nil || row.Run == nil {
			return done, fmt.Errorf("%w %.100q", ErrReplay, args[0])
		}
		out.Buf, out.NowMS = out.Buf[:0], time.Now().UnixMilli()
		c.worker.beginTurn(c, &out)
		c.do(args)
		c.worker.endTurn(&out)
		if reply, _, _ := resp.ParseValue(out.Buf); reply.Kind == '-' || reply.Kind == '*' {
			if text := command.LostWrite(reply); text != "" {
				return done, fmt.Errorf("%w: %.100q: %s", ErrNotHeld, args[:min(len(args), 2)], text)
			}
			if text := firstError(reply); text != nil {
				if done.Failed++; done.Failed == 1 {
					done.FirstFailure = fmt.Sprintf("%.100q: %s", args[:min(len(args), 2)], text)
				}
			}
		}
		done.Commands++
	}
}

// firstError returns the text of an error reply, or of the first error in the reply to EXEC, or nil.
func firstError(reply resp.Value) []byte {
	if reply.Kind == '-' {
		return reply.Text
	}
	for _, part := range reply.Values {
		if part.Kind == '-' {
			return part.Text
		}
	}
	return nil
}

// haltIfLost refuses all further commands from a master if this reply shows that a command was not applied. The
// follower sends commands without waiting for replies, and the data must remain in a state that the master once had.
func (s *session) haltIfLost(reply []byte) {
	if s.halted == "" && len(reply) > 0 && (reply[0] == '-' || reply[0] == '*') {
		v, _, _ := resp.ParseValue(reply)
		s.halted = command.LostWrite(v)
	}
}
