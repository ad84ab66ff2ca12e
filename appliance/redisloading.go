package appliance

import (
	"math"
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/wire/redis"
)

// loadingQuiet is how long clients wait for a loading server before they get -LOADING, so that a short restart causes
// no errors.
const loadingQuiet = time.Second

// percent is the progress of a load, stored as the bits of a float64.
type percent struct{ bits atomic.Uint64 }

func (p *percent) store(done, total int64) {
	p.bits.Store(math.Float64bits(100 * float64(done) / float64(max(total, 1))))
}
func (p *percent) load() float64 { return math.Float64frombits(p.bits.Load()) }

// answerLoading answers Redis clients with -LOADING until the returned function is called. TLS clients wait instead.
func (p *redisPart) answerLoading() (end func()) {
	h := &redis.LoadingServer{Authenticate: p.server.Passwords(), Percent: p.percent.load, Version: p.config.Redis.Settings.RedisVersion()}
	secured := strconv.FormatInt(p.config.Redis.Settings.Int("tls-port"), 10)
	for _, peer := range p.node.net.Listeners() {
		if _, port, _ := net.SplitHostPort(peer.Local); port == secured && port != "0" {
			continue
		}
		fd, err := unix.FcntlInt(uintptr(peer.FD), unix.F_DUPFD_CLOEXEC, 0)
		if err != nil {
			continue // this listener's clients wait, too
		}
		f := os.NewFile(uintptr(fd), peer.Local)
		if ln, err := net.FileListener(f); err == nil {
			h.Serve(ln)
		}
		f.Close()
	}
	return h.Close
}

// answerLoadingSoon starts answerLoading after loadingQuiet.
func (p *redisPart) answerLoadingSoon() (end func()) {
	if !p.config.AsRedis {
		return func() {}
	}
	began := make(chan func(), 1)
	soon := time.AfterFunc(loadingQuiet, func() { began <- p.answerLoading() })
	return func() {
		if !soon.Stop() {
			(<-began)()
		}
	}
}
