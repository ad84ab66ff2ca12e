package overload

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc64"
	"io"
	"math"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

// request encodes a command.
func request(args ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "*%d\r\n", len(args))
	for _, arg := range args {
		fmt.Fprintf(&b, "$%d\r\n%s\r\n", len(arg), arg)
	}
	return b.String()
}

// restore returns a RESTORE command for a value of the given type.
func restore(kind byte, value ...string) string {
	payload := []byte(string(kind) + strings.Join(value, "") + "\x0a\x00")
	sum := ^crc64.Update(math.MaxUint64, crc64.MakeTable(0x95ac9329ac4bc9b5), payload)
	return request("RESTORE", "k", "0", string(binary.LittleEndian.AppendUint64(payload, sum)), "REPLACE")
}

func dumpLength(n int) string { return string(binary.BigEndian.AppendUint64([]byte{0x81}, uint64(n))) }

// The function `compressed` returns a compressed dump string that expands to 88 times its size.
func compressed(n int) string {
	packed := "\x00a" + strings.Repeat("\xe0\xff\x00", n)
	return "\xc3" + dumpLength(len(packed)) + dumpLength(1+264*n) + packed
}

var repeat = strings.Repeat

// redisInputs lists functions that build requests of size n.
var redisInputs = []struct {
	name string
	make func(n int) string
}{
	{"stars", func(n int) string {
		return request("SET", repeat("a", n), "1") + request("KEYS", repeat("*a", n/2)+"b")
	}},
	{"star and a long tail", func(n int) string {
		return request("SET", repeat("a", n), "1") + request("KEYS", "*"+repeat("a", n/2)+"b")
	}},
	{"long set", func(n int) string {
		return request("SET", repeat("a", n), "1") + request("SCAN", "0", "MATCH", "*["+repeat("b", n)+"]")
	}},
	{"config pattern", func(n int) string { return request("CONFIG", "GET", repeat("*?", n/2)) }},
	{"channel pattern", func(n int) string { return request("PSUBSCRIBE", repeat("*a", n/2)) + request("PUNSUBSCRIBE") }},
	{"nested arrays", func(n int) string { return repeat("*1\r\n", n) }},
	{"inline", func(n int) string { return "ECHO " + repeat("\"a\" ", n) + "\r\n" }},
	{"announced arguments", func(n int) string { return "*2147483647\r\n" + repeat("$0\r\n\r\n", 2*n) }},
	{"announced bulk", func(n int) string { return "*2\r\n$4\r\nECHO\r\n$536870912\r\n" + repeat("a", n) }},
	{"large bulk", func(n int) string { return request("STRLEN", repeat("a", 30*n)) }},
	{"many arguments", func(n int) string { return fmt.Sprintf("*%d\r\n$6\r\nEXISTS\r\n", n/4+1) + repeat("$1\r\na\r\n", n/4) }},
	{"long number", func(n int) string { return request("INCRBYFLOAT", "f", repeat("1", n)) }},
	{"dump of a compressed string", func(n int) string { return restore(0, compressed(n/8)) }},
	{"dump of compressed members", func(n int) string {
		members := min(n/1000, 4000) // 317 MB; as in Redis, an admitted command stores its whole result
		return restore(1, dumpLength(members), repeat(compressed(300), members))
	}},
	{"dump that overstates its member count", func(n int) string {
		var all string
		for _, kind := range []byte{1, 2, 3, 4, 5, 14, 15, 18, 19} {
			all += restore(kind, dumpLength(n<<20), "\x01a")
		}
		return all
	}},
	{"dump that overstates its length", func(n int) string { return restore(0, dumpLength(30*n), "a") }},
	{"dump of empty members", func(n int) string { return restore(1, dumpLength(n), repeat("\x00", n)) }},
	{"lcs", func(n int) string {
		return request("MSET", "a", repeat("a", n), "b", repeat("b", n)) + request("LCS", "a", "b", "LEN")
	}},
	{"random members", func(n int) string {
		return request("SADD", "s", repeat("a", 100)) + request("SRANDMEMBER", "s", strconv.Itoa(-n*max(n>>20, 1)))
	}},
	{"random members in a script", func(n int) string {
		return request("SADD", "s", repeat("a", 1000)) + request("EVAL", "return #redis.call('SRANDMEMBER', KEYS[1], ARGV[1])", "1", "s", strconv.Itoa(-n/4))
	}},
	{"random fields", func(n int) string {
		return request("HSET", "h", "f", repeat("a", 100)) + request("HRANDFIELD", "h", strconv.Itoa(-n), "WITHVALUES")
	}},
	{"one value many times", func(n int) string {
		return request("SET", "v", repeat("a", min(n, 1<<20))) + request(append([]string{"MGET"}, strings.Fields(repeat("v ", min(n, 4000)))...)...)
	}},
	{"setrange", func(n int) string { return request("SETRANGE", "r", strconv.Itoa(30*n), "a") }},
}

// A redisServer is panda redis-server on a Unix socket.
type redisServer struct {
	cmd    *exec.Cmd
	socket string
	log    string
}

func startRedis(t *testing.T) *redisServer {
	dir, err := os.MkdirTemp("", "overload-") // a socket's path has at most 107 bytes
	if err != nil {
		t.Fatal(err)
	}
	s := &redisServer{socket: filepath.Join(dir, "socket"), log: filepath.Join(dir, "log")}
	s.cmd = exec.Command(testenv.Binary(t), "redis-server", "--port", "0", "--unixsocket", s.socket, "--dir", dir, "--save", "", "--maxmemory", "100mb")
	log, err := os.Create(s.log)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	s.cmd.Stdout, s.cmd.Stderr = log, log
	if err := s.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		s.cmd.Process.Kill()
		s.cmd.Wait()
		os.RemoveAll(dir)
	})
	for deadline := time.Now().Add(hangAfter); time.Now().Before(deadline); <-time.After(20 * time.Millisecond) {
		if s.send(request("FLUSHALL")) == "+OK" {
			return s
		}
	}
	t.Fatal("redis-server does not answer")
	return nil
}

// send writes requests, reads until the server closes the connection, and returns the beginning of the replies.
func (s *redisServer) send(requests string) string {
	c, err := net.Dial("unix", s.socket)
	if err != nil {
		return err.Error()
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(hangAfter))
	go func() {
		io.WriteString(c, requests)
		c.(*net.UnixConn).CloseWrite()
	}()
	in := bufio.NewReaderSize(c, 1<<16)
	head, _ := in.Peek(100)
	head = bytes.Clone(head)
	io.Copy(io.Discard, in)
	return strings.ReplaceAll(strings.TrimSpace(string(head)), "\r\n", " ")
}

func TestRedisInputs(t *testing.T) {
	const capMB = 1024
	capMemory(t, capMB-100)
	sizes := []int{100_000}
	if testenv.Long() {
		sizes = []int{10_000, 1_000_000, 16_000_000}
	}
	whole, s := t, startRedis(t)
	for _, input := range redisInputs {
		for _, n := range sizes {
			if !t.Run(fmt.Sprint(input.name, "/", n), func(t *testing.T) {
				requests := input.make(n)
				measure(t, s.cmd.Process.Pid, capMB, func() {
					t.Log(s.send(requests))
					if s.send(request("FLUSHALL")) != "+OK" {
						log, _ := os.ReadFile(s.log)
						t.Errorf("the server does not answer:\n%.30000s", log)
					}
				})
			}) {
				s.cmd.Process.Kill()
				s = startRedis(whole)
				break
			}
		}
	}
}
