package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/appliance/status"
)

const (
	startTimeout  = 2 * time.Minute // creating MySQL's data directory takes seconds on a slow disk
	protocolCount = 3
	pollEvery     = 50 * time.Millisecond

	sparePorts, spareCount = 22000, 10000 // below the system's range of ephemeral ports
)

// A portFinder hands out free ports on loopback, each once.
type portFinder struct {
	other bool
	taken map[int]bool
}

// find returns the first of `count` consecutive free ports. It tries the usual port first.
func (f *portFinder) find(usual, count int) int {
	port := usual
	for tries := 0; tries < 100 && (f.other && tries == 0 || !f.take(port, count)); tries++ {
		port = sparePorts + rand.IntN(spareCount)
	}
	return port // after a hundred failures, the node reports why it cannot listen
}

func (f *portFinder) take(first, count int) bool {
	if f.taken == nil {
		f.taken = map[int]bool{}
	}
	for port := first; port < first+count; port++ {
		l, err := net.Listen("tcp", loopback(port))
		if err != nil {
			return false
		}
		if l.Close(); f.taken[port] {
			return false
		}
		f.taken[port] = true
	}
	return true
}

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

// A node is a child process.
type node struct {
	command     *exec.Cmd
	log         string
	ended       chan struct{}
	served      atomic.Bool
	admin       string
	peerAddress string            // its cluster.listen
	addresses   map[string]string // by protocol; set once the node is serving
}

// startNode starts the node with index i. It is killed when ctx ends, since its data is temporary.
func startNode(ctx context.Context, program, folder string, i int, clustered bool, ports *portFinder) (*node, error) {
	n := &node{log: folder + ".log", ended: make(chan struct{}), admin: loopback(ports.find(8088+i, 1))}
	args := []string{"serve", "--config", os.DevNull, "--data", folder, "--admin", n.admin, "--set", "loops=2", "--set", "log.format=text",
		"--listen", loopback(ports.find(11211+i, 1)), "--redis-listen", loopback(ports.find(6379+i, 1)),
		"--mysql", "--mysql-listen", loopback(ports.find(3306+i, 1))}
	if i == 0 {
		args = append(args, "--archive", folder+"-archive", "--set", "archive.backup_every=15m", "--set", "archive.keep=1h")
	}
	if clustered {
		n.peerAddress = loopback(ports.find(21211+10*i, 2))
		args = append(args, "--cluster-listen", n.peerAddress, "--set", fmt.Sprint("cluster.host=host", i+1),
			"--set", "cluster.data_center=local", "--set", fmt.Sprintf("cluster.rack=%c", 'a'+i%3))
	}
	log, err := os.Create(n.log)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	n.command = exec.CommandContext(ctx, program, args...)
	n.command.Args[0], n.command.Stderr, n.command.SysProcAttr = "panda", log, childAttributes()
	return n, n.command.Start()
}

// wait waits for the node's end. If the node has failed by itself, wait prints its log, which the demo removes later.
func (n *node) wait(problems io.Writer) {
	_ = n.command.Wait() // the log says why
	if state := n.command.ProcessState; n.served.Load() && state.ExitCode() > 0 {
		log, _ := os.ReadFile(n.log)
		fmt.Fprintf(problems, "The node with the console http://%s has ended with %v. Its log:\n%s", n.admin, state, log)
	}
	close(n.ended)
}

// awaitServing waits until the node's status lists all its protocols.
func (n *node) awaitServing(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	source, err := status.Open(ctx, "http://"+n.admin, nil)
	if err != nil {
		return err
	}
	defer source.Close()
	for {
		if r, err := source.Read(ctx); err == nil && r.Server.PID == int64(n.command.Process.Pid) && len(r.Protocols) == protocolCount {
			n.served.Store(true)
			n.addresses = map[string]string{}
			for _, p := range r.Protocols {
				n.addresses[p.Name] = p.Addresses[0]
			}
			return nil
		}
		select {
		case <-time.After(pollEvery):
			continue
		case <-ctx.Done():
		case <-n.ended:
		}
		log, _ := os.ReadFile(n.log) // the log only adds detail to the message
		return errors.New("a node did not start:\n" + strings.TrimSpace(string(log)))
	}
}

// formCluster forms the cluster with the same commands that an operator uses.
func formCluster(ctx context.Context, program string, nodes []*node) error {
	run := func(at *node, args ...string) (string, error) {
		command := exec.CommandContext(ctx, program, append([]string{"cluster", "--at", at.admin}, args...)...)
		var problem strings.Builder
		command.Args[0], command.Stderr = "panda", &problem
		out, err := command.Output()
		if err != nil {
			return "", fmt.Errorf("%w: %s", err, strings.TrimSpace(problem.String()))
		}
		return strings.TrimSpace(string(out)), nil
	}
	if _, err := run(nodes[0], "init", "--mysql"); err != nil {
		return err
	}
	for _, n := range nodes[1:] {
		token, err := run(nodes[0], "token")
		if err == nil {
			_, err = run(n, "join", "--wait", nodes[0].peerAddress, token)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
