package appliance

import (
	"bufio"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A request is one operation of a history: a command on a key, and its reply.
type request struct {
	key   int
	verb  string // set, add, get, gets, delete, incr, cas
	value int
	reply string // "" if it is unknown whether the request was executed
	seen  seen   // the result of gets, and the condition of cas
}

// seen is a value with its CAS token. No two writes produce the same value.
type seen struct{ value, token string }

const incrBy = 1_000_000_000 // more than any value that is set

// register models a key on a single node. Its state is the last value stored, or 0 if there is none.
var register = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		keys := map[int][]porcupine.Operation{}
		for _, o := range history {
			k := o.Input.(request).key
			keys[k] = append(keys[k], o)
		}
		var list [][]porcupine.Operation
		for _, h := range keys {
			list = append(list, h)
		}
		return list
	},
	Init: func() any { return 0 },
	Step: func(state, input, _ any) (bool, any) {
		now, r := state.(int), input.(request)
		want, next := "", now
		switch {
		case strings.HasPrefix(r.verb, "get") && now == 0:
			want = "END"
		case strings.HasPrefix(r.verb, "get"):
			want = fmt.Sprint(now)
		case (r.verb == "incr" || r.verb == "cas") && now == 0:
			want = "NOT_FOUND"
		case r.verb == "incr":
			next = now + incrBy
			want = fmt.Sprint(next)
		case r.verb == "cas" && r.seen.value != fmt.Sprint(now):
			want = "EXISTS"
		case r.verb == "delete" && now == 0:
			want = "NOT_FOUND"
		case r.verb == "delete":
			want, next = "DELETED", 0
		case r.verb == "add" && now != 0:
			want = "NOT_STORED"
		default:
			want, next = "STORED", r.value
		}
		return r.reply == "" || r.reply == want, next
	},
	DescribeOperation: func(input, _ any) string { return fmt.Sprintf("%+v", input) },
}

// ask sends a request and reads its reply. ok is false if the connection is no longer usable.
func (r *request) ask(c net.Conn, in *bufio.Reader) (ok bool) {
	switch r.verb {
	case "set", "add":
		value := fmt.Sprint(r.value)
		fmt.Fprintf(c, "%s key%d 0 0 %d\r\n%s\r\n", r.verb, r.key, len(value), value)
	case "cas":
		value := fmt.Sprint(r.value)
		fmt.Fprintf(c, "cas key%d 0 0 %d %s\r\n%s\r\n", r.key, len(value), r.seen.token, value)
	case "incr":
		fmt.Fprintf(c, "incr key%d %d\r\n", r.key, incrBy)
	default:
		fmt.Fprintf(c, "%s key%d\r\n", r.verb, r.key)
	}
	line, err := in.ReadString('\n')
	if words := strings.Fields(line); len(words) >= 4 && words[0] == "VALUE" {
		line, err = in.ReadString('\n')
		in.ReadString('\n')
		if r.seen.value = strings.TrimSpace(line); len(words) == 5 {
			r.seen.token = words[4]
		}
	}
	if r.reply = strings.TrimSpace(line); strings.HasPrefix(r.reply, "SERVER_ERROR") {
		r.reply = ""
	}
	if err != nil {
		r.reply = ""
	}
	return err == nil
}

// client sends random requests until `stop` is signaled, and returns their history.
func client(address string, id int, stop <-chan struct{}) (history []porcupine.Operation) {
	rng := rand.New(rand.NewPCG(uint64(id), 3))
	var c net.Conn
	var in *bufio.Reader
	for n := 1; ; n++ {
		select {
		case <-stop:
			return history
		default:
		}
		if c == nil {
			var err error
			if c, err = net.DialTimeout("tcp", address, patience); err != nil {
				return history
			}
			in = bufio.NewReader(c)
		}
		r := request{key: rng.IntN(8), verb: []string{"set", "set", "add", "get", "get", "get", "delete"}[rng.IntN(7)], value: id*1_000_000 + n}
		c.SetDeadline(time.Now().Add(10 * time.Second))
		call := time.Now().UnixNano()
		ok := r.ask(c, in)
		back := time.Now().UnixNano()
		if r.reply == "" {
			back = math.MaxInt64 // the request may still take effect later
		}
		if r.reply != "" || r.verb != "get" {
			history = append(history, porcupine.Operation{ClientId: id, Input: r, Call: call, Return: back})
		}
		if !ok {
			c.Close()
			c = nil
		}
		if r.reply == "" {
			id += 100 // use a new client ID, because a client with a pending request cannot make another
		}
	}
}

// TestQuorumIsLinearizable checks that each key behaves as one register while a node is killed, or stalls until the
// others declare it dead and then resumes.
func TestQuorumIsLinearizable(t *testing.T) {
	t.Run("killed", func(t *testing.T) {
		checkHistory(t, []int{0, 2}, func(victim *clusterProcess) {
			victim.Process.Kill()
			<-time.After(3 * time.Second) // others take over
		})
	})
	t.Run("stopped", func(t *testing.T) {
		testenv.Slow(t)
		checkHistory(t, []int{0, 1, 2}, func(victim *clusterProcess) {
			victim.Process.Signal(syscall.SIGSTOP)
			<-time.After(8 * time.Second) // others take over
			victim.Process.Signal(syscall.SIGCONT)
			<-time.After(2 * time.Second) // wait until the node learns that it was declared dead
		})
	})
}

// checkHistory runs clients on some nodes while a fault is injected into the second node.
func checkHistory(t *testing.T, asked []int, happens func(victim *clusterProcess)) {
	nodes := launchCluster(t, "--set", "cluster.level=quorum")
	stop := make(chan struct{})
	var clients sync.WaitGroup
	var mu sync.Mutex
	var history []porcupine.Operation
	for i := range 6 {
		clients.Go(func() {
			h := client(nodes[asked[i%len(asked)]].clients, i+1, stop)
			mu.Lock()
			history = append(history, h...)
			mu.Unlock()
		})
	}
	<-time.After(time.Second) // of load
	happens(nodes[1])
	close(stop)
	clients.Wait()
	unknown := 0
	for _, o := range history {
		if o.Input.(request).reply == "" {
			unknown++
		}
	}
	t.Logf("%d requests, %d with an unknown outcome", len(history), unknown)
	if result := porcupine.CheckOperationsTimeout(register, history, patience); result != porcupine.Ok {
		t.Errorf("%d requests are %s", len(history), result)
	}
}
