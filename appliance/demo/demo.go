package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
)

// NodesMax is the most nodes that a laptop runs comfortably.
const NodesMax = 9

// Options are the flags of `panda demo`.
type Options struct {
	Nodes      int
	Idle       bool // no load
	OtherPorts bool // do not use the default ports
}

// Run serves until ctx ends, or until every node has ended.
func Run(ctx context.Context, o Options, out io.Writer) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	folder, err := os.MkdirTemp("", "panda-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()

	fmt.Fprintln(out, "Starting…")
	nodes, ports := make([]*node, o.Nodes), portFinder{other: o.OtherPorts}
	for i := range nodes {
		if nodes[i], err = startNode(ctx, program, filepath.Join(folder, fmt.Sprint("node", i+1)), i, o.Nodes > 1, &ports); err != nil {
			return err
		}
		running.Go(func() { nodes[i].wait(os.Stderr) })
	}
	for _, n := range nodes {
		if err := n.awaitServing(ctx); err != nil {
			return err
		}
	}
	if len(nodes) > 1 {
		if err := formCluster(ctx, program, nodes); err != nil {
			return err
		}
	}
	if err := storeSamples(ctx, nodes[0]); err != nil {
		return fmt.Errorf("the sample data: %w", err)
	}
	if !o.Idle {
		startLoad(ctx, &running, nodes)
	}
	printGuide(out, nodes, folder)
	for _, n := range nodes {
		<-n.ended // also when ctx ends
	}
	return errors.New("all nodes have ended")
}

func printGuide(out io.Writer, nodes []*node, folder string) {
	first, panda := nodes[0], os.Args[0]
	port := func(protocol string) string {
		_, port, _ := net.SplitHostPort(first.addresses[protocol])
		return port
	}
	fmt.Fprintf(out, `
The console is at http://%s

Try these in another terminal:

  Redis     redis-cli -p %s hgetall user:1
  memcache  printf 'get page:/products/1\r\nquit\r\n' | nc 127.0.0.1 %s
  MySQL     mysql -h 127.0.0.1 -P %s -u root shop -e 'SELECT * FROM products LIMIT 5'
  no client %s sql %s -e 'SELECT type, COUNT(*) FROM panda.keys GROUP BY type'
  status    %[5]s status %[1]s
`, first.admin, port("redis"), port("memcache"), port("mysql"), panda, first.addresses["mysql"])
	if len(nodes) > 1 {
		fmt.Fprintf(out, "  cluster   %s cluster status --at %s\n  failover  kill -9 %d, and watch the console's Cluster page\n\nAny node answers for all keys and tables:\n\n",
			panda, first.admin, nodes[len(nodes)-1].command.Process.Pid)
		for i, n := range nodes {
			fmt.Fprintf(out, "  node %d    Redis %s, memcache %s, MySQL %s, console http://%s\n", i+1, n.addresses["redis"], n.addresses["memcache"], n.addresses["mysql"], n.admin)
		}
	}
	fmt.Fprintf(out, "\nData and logs are in %s. Ctrl-C ends the demo and removes them.\n", folder)
}
