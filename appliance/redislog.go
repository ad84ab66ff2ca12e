package appliance

import (
	"context"
	"io"
	"log/slog"
	"os"
	"strconv"
	"sync"
)

// redisLog writes lines as redis-server does: 1234:M 19 Dec 2026 00:37:23.095 * text. Programs and tests parse these
// lines.
type redisLog struct {
	mu    sync.Mutex
	out   io.Writer
	level slog.Leveler
	attrs []slog.Attr
}

// Enabled implements slog.Handler.
func (l *redisLog) Enabled(_ context.Context, level slog.Level) bool { return level >= l.level.Level() }

// redisWords maps panda's log messages to the Redis messages that scripts look for.
var redisWords = map[string]string{"stopping": "User requested shutdown...", "stopped": "Redis is now ready to exit, bye bye..."}

// Handle implements slog.Handler.
func (l *redisLog) Handle(_ context.Context, r slog.Record) error {
	mark := byte('#')
	switch {
	case r.Level < slog.LevelInfo:
		mark = '-'
	case r.Level < slog.LevelWarn:
		mark = '*'
	}
	b := strconv.AppendInt(nil, int64(os.Getpid()), 10)
	b = append(b, ":M "...)
	b = r.Time.AppendFormat(b, "02 Jan 2006 15:04:05.000")
	b = append(b, ' ', mark, ' ')
	if words := redisWords[r.Message]; words != "" {
		l.mu.Lock()
		defer l.mu.Unlock()
		_, err := l.out.Write(append(append(b, words...), '\n'))
		return err
	}
	b = append(b, r.Message...)
	each := func(a slog.Attr) bool {
		b = append(b, ' ')
		b = append(b, a.String()...)
		return true
	}
	for _, a := range l.attrs {
		each(a)
	}
	r.Attrs(each)
	b = append(b, '\n')
	l.mu.Lock()
	defer l.mu.Unlock()
	_, err := l.out.Write(b)
	return err
}

// WithAttrs implements slog.Handler.
func (l *redisLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &redisLog{out: l.out, level: l.level, attrs: append(l.attrs[:len(l.attrs):len(l.attrs)], attrs...)}
}

// WithGroup implements slog.Handler. Groups are not shown.
func (l *redisLog) WithGroup(string) slog.Handler { return l }
