package appliance

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// redisTLSSettings makes a node's Redis port accept only TLS. It also returns the client's settings.
func redisTLSSettings(t *testing.T, more ...string) ([]string, *tls.Config) {
	a := newAuthority(t, "authority")
	a.issue("server")
	return append(more, "redis.tls", "true", "tls.certificate", a.file("server.pem"), "tls.key", a.file("server.key")), a.trusts()
}

// A job is queued behind a large reply, and never reaches the worker's host. The TLS overhead of the earlier replies is
// longer than the job's reply, but must not count as an acknowledgement of that reply.
func TestJobOfATLSWorkerIsPutBack(t *testing.T) {
	testenv.LongOnly(t)
	set, trust := redisTLSSettings(t, "cluster.level", "quorum")
	nodes := startOneOwner(t, "", func(*redistest.Client) {}, set...)
	ask := func(request string) string { return talkTLS(t, redisAddr(nodes[0]).String(), trust, request) }
	ask("setrange large 50000 x")
	smallWindow := net.Dialer{Control: func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) { syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 2048) })
	}}
	for i, pop := range []string{"lpop mail", `eval "return redis.call('lpop', KEYS[1])" 1 mail`} {
		ask("rpush mail job")
		worker, err := tls.DialWithDialer(&smallWindow, "tcp", redisAddr(nodes[i]).String(), trust)
		if err != nil {
			t.Fatal(err)
		}
		for range 3000 {
			io.WriteString(worker, "ping\r\n")
			io.ReadFull(worker, make([]byte, len("+PONG\r\n")))
		}
		io.WriteString(worker, "get large\r\n"+pop+"\r\n")
		testenv.Await(t, "the pop", func() bool { return strings.HasPrefix(ask("llen mail"), ":0") })
		worker.NetConn().Close()
		testenv.Await(t, "the job", func() bool { return strings.Contains(ask("lpop mail"), "job") })
	}
	// A job that the client has read stays popped, even if the reply to a later request is never acknowledged.
	for i := range 20 {
		ask("rpush mail job")
		worker, err := tls.Dial("tcp", redisAddr(nodes[i%2]).String(), trust)
		if err != nil {
			t.Fatal(err)
		}
		io.WriteString(worker, "lpop mail\r\n")
		io.ReadFull(worker, make([]byte, len("$3\r\njob\r\n")))
		io.WriteString(worker, "incr done\r\n")
		worker.NetConn().Close()
	}
	if got := ask("blpop mail 1"); strings.Contains(got, "job") {
		t.Error("a job that was read has been put back")
	}
}

func TestSentinelPortFollowsRedisTLS(t *testing.T) {
	set, trust := redisTLSSettings(t, "cluster.sentinel_listen", "127.0.0.1:0")
	n := startMember(t, "host", redisSettings(t, "", set...)...)
	if got := talkTLS(t, n.sentinelAt(), trust, "role"); !strings.Contains(got, "sentinel") || isAnswered(n.sentinelAt(), "ping", "+PONG") {
		t.Errorf("the port answers without TLS, or with TLS %q", got)
	}
	n = startMember(t, "host", redisSettings(t, "", append(set, "cluster.sentinel_tls", "off")...)...)
	if !isAnswered(n.sentinelAt(), "ping", "+PONG") {
		t.Error("off: the port does not answer without TLS")
	}
	withoutCertificate := &Node{}
	withoutCertificate.config.Cluster.SentinelTLS = "on"
	if _, err := withoutCertificate.sentinelTLS(); err == nil {
		t.Error("the value 'on' is accepted without a certificate")
	}
}

// A stopping node relays the owner's replies to all requests that it has forwarded to the owner.
func TestStoppingNodeRelaysItsLastReplies(t *testing.T) {
	testenv.LongOnly(t) // the owner has only one second to answer the requests
	for _, level := range []string{"one", "quorum"} {
		nodes := startOneOwner(t, "", func(*redistest.Client) {}, "cluster.level", level)
		owner, replies := redisClient(t, nodes[0]), make(chan int)
		const clients = 8
		for range clients {
			conn := dial(t, redisAddr(nodes[1]))
			go func() {
				count := 0
				for in := bufio.NewReader(conn); ; count++ {
					io.WriteString(conn, "incr n\r\n")
					if _, err := in.ReadString('\n'); err != nil {
						break
					}
				}
				replies <- count
			}()
		}
		testenv.Await(t, "the clients", func() bool { return len(owner.Value("get", "n").Text) > 3 })
		end(t, nodes[1])
		total := 0
		for range clients {
			total += <-replies
		}
		wantReply(t, owner, fmt.Sprintf("\n%d\r", total), "get", "n")
	}
}
