package cli

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

// nodeChoice holds the flags that select the process of a running node.
type nodeChoice struct {
	pid     int
	pidFile string
}

func (n *nodeChoice) flags(c *cobra.Command) {
	c.Flags().IntVar(&n.pid, "pid", 0, "the node's process id (default: the only running node)")
	c.Flags().StringVar(&n.pidFile, "pid-file", "", "file with the node's process id")
	c.MarkFlagsMutuallyExclusive("pid", "pid-file")
}

func (n *nodeChoice) isGiven() bool { return n.pid != 0 || n.pidFile != "" }

// find returns the selected process. The callback `list` returns the candidates.
func (n *nodeChoice) find(list func() ([]int, error)) (int, error) {
	switch {
	case n.pid != 0:
		return n.pid, nil
	case n.pidFile != "":
		text, err := os.ReadFile(n.pidFile)
		if err != nil {
			return 0, err
		}
		pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err != nil || pid <= 0 {
			return 0, fmt.Errorf("%s holds no process id", n.pidFile)
		}
		return pid, nil
	}
	nodes, err := list()
	if err != nil {
		return 0, err
	}
	switch len(nodes) {
	case 0:
		return 0, errors.New("no reachable node is running on this host")
	case 1:
		return nodes[0], nil
	}
	return 0, fmt.Errorf("several nodes are running on this host; choose one with --pid: %s", strings.Trim(fmt.Sprint(nodes), "[]"))
}
