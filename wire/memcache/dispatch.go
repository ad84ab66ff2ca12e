package memcache

import (
	"bytes"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

const (
	shortestNewLine  = 4 // the new dialect rejects shorter lines, counting the line ending
	httpVersion      = "HTTP/"
	oldUnknownErrors = "gsacidt" // the old dialect never treats a command with one of these initials as HTTP
)

// command runs a command line. n is its length, including the line ending.
func (w *worker) command(s *session, line []byte, n int) wire.Next {
	w.noreply = false
	w.lineLen, w.lineCap = n, cap(line)
	if w.dialect == ascii.Old {
		return w.oldCommand(s, line)
	}
	if n < shortestNewLine {
		return w.replyAlways(replyFormat)
	}
	r := w.named(line)
	if r == nil || r.flags&admin != 0 {
		return w.newUnknown(s, line)
	}
	if r.flags&lines != 0 {
		w.request.Hold(line)
		return w.run(s, r)
	}
	w.request.Parse(line)
	if w.request.Len() < int(r.newMin) {
		return w.replyAlways(replyFormat)
	}
	return w.run(s, r)
}

// run runs a parsed command. If the command must wait for the log, its input is left unconsumed so that it runs again
// later.
func (w *worker) run(s *session, r *row) wire.Next {
	if r.flags&changes != 0 && w.cannotWrite() {
		return w.deferRequest(s, w.lineLen)
	}
	if r.flags&(admin|own) == admin && w.refusesControl("CLIENT_ERROR ") {
		return finished
	}
	return r.run(w, s)
}

// refusesControl reports whether the client is forbidden to run commands that affect the whole node. If so, it replies
// with `prefix` and the reason.
func (w *worker) refusesControl(prefix string) bool {
	may := w.server.env.MayControlNode
	if may == nil {
		return false
	}
	err := may()
	if err != nil {
		w.noteNoreply()
		w.reply(prefix + err.Error() + "\r\n")
	}
	return err != nil
}

// newUnknown handles the commands that the new dialect matches last. These commands allow leading spaces, and noreply
// suppresses all their replies.
func (w *worker) newUnknown(s *session, line []byte) wire.Next {
	req := &w.request
	req.Parse(line)
	w.noteNoreply()
	if r := w.known(req.Token(0)); r != nil && r.flags&admin != 0 {
		return w.run(s, r)
	}
	if req.Len() > 1 && bytes.HasPrefix(req.Last(), []byte(httpVersion)) {
		return wire.Close
	}
	return w.reply(replyError)
}

// oldCommand runs a line in the old dialect. That dialect ends the line at a NUL, and allows leading spaces.
func (w *worker) oldCommand(s *session, line []byte) wire.Next {
	if end := bytes.IndexByte(line, 0); end >= 0 {
		line = line[:end]
	}
	for len(line) > 0 && line[0] == ' ' {
		line = line[1:]
	}
	r := w.named(line)
	switch {
	case r == nil:
		return w.oldUnknown(line)
	case r.flags&lines != 0:
		w.request.Hold(line)
		return w.run(s, r)
	}
	w.request.Parse(line)
	tokens := w.request.Len()
	if tokens < int(r.oldMin) || r.oldMax > 0 && tokens > int(r.oldMax) {
		return w.replyAlways(replyError)
	}
	return w.run(s, r)
}

func (w *worker) oldUnknown(line []byte) wire.Next {
	name := ascii.Word(line)
	meta := len(name) == 2 && name[0] == 'm'
	if len(name) >= 2 && !meta && bytes.IndexByte([]byte(oldUnknownErrors), name[0]) < 0 {
		w.request.Parse(line)
		if bytes.HasPrefix(w.request.Last(), []byte(httpVersion)) {
			return wire.Close
		}
	}
	return w.replyAlways(replyError)
}
