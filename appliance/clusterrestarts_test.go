package appliance

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
)

// These tests kill and restart nodes in quick succession. The nodes keep their keys only in memory.

const restartKeys = 300

// launchThreeVoters starts a cluster with three copies. The first node is the only voter for a moment after the joins.
func launchThreeVoters(t *testing.T) []*clusterProcess {
	t.Helper()
	nodes := launchThree(t, "3", "--set", "cluster.level=quorum")
	for _, n := range nodes {
		untilWhole(t, n, 3)
		testenv.Await(t, "three voters", func() bool {
			return !slices.ContainsFunc(n.standing(t).Nodes, func(m member.NodeStatus) bool { return !m.Voter })
		})
	}
	return nodes
}

func (p *clusterProcess) setRestartKeys(t *testing.T) {
	t.Helper()
	var sets strings.Builder
	for i := range restartKeys {
		fmt.Fprintf(&sets, "set key%d 0 0 1\r\nx\r\n", i)
	}
	exchange(t, p.dial(t), sets.String(), strings.Repeat("STORED\r\n", restartKeys))
}

// checkRestartKeys reads the keys of the selected slots.
func (p *clusterProcess) checkRestartKeys(t *testing.T, selects func(slot uint16) bool) {
	t.Helper()
	var get, values strings.Builder
	for i := range restartKeys {
		if key := fmt.Sprint("key", i); selects(route.Slot([]byte(key))) {
			fmt.Fprintf(&get, "get %s\r\n", key)
			fmt.Fprintf(&values, "VALUE %s 0 1\r\nx\r\nEND\r\n", key)
		}
	}
	if get.Len() == 0 {
		t.Fatal("the slots have no keys")
	}
	exchange(t, p.dial(t), get.String(), values.String())
}

func (p *clusterProcess) crash(t *testing.T) {
	t.Helper()
	p.Process.Kill()
	p.exit(t)
}

func (p *clusterProcess) relaunch(t *testing.T) {
	t.Helper()
	p.running = launchProgram(t, exec.Command(p.Path, p.Args[1:]...))
	p.said(t, "started")
}

// The operator asks a node that was not restarted, before gossip can have reported the restart.
func TestHastyRollingRestartLosesNoKey(t *testing.T) {
	testenv.LongOnly(t)
	nodes := launchThreeVoters(t)
	nodes[0].setRestartKeys(t)
	for i := range 12 {
		nodes[i%3].crash(t)
		nodes[i%3].relaunch(t)
		untilWhole(t, nodes[(i+1)%3], 3)
	}
	nodes[0].checkRestartKeys(t, func(uint16) bool { return true })
}

// A copy counts from the moment at which the voters record it, even if its node has not learned that yet.
func TestNewlyRecordedCopyOutlivesTheOthers(t *testing.T) {
	testenv.LongOnly(t)
	nodes := launchThreeVoters(t)
	for i := range 6 {
		last, second, third := nodes[i%3], nodes[(i+1)%3], nodes[(i+2)%3]
		id := last.standing(t).Self
		var copied []member.SlotRange
		hasCopies := func() bool {
			copied = nil
			second.ask(t, member.PathSlots, &copied)
			copied = slices.DeleteFunc(copied, func(r member.SlotRange) bool { return !slices.Contains(r.Nodes, id) })
			return len(copied) > 0
		}
		second.setRestartKeys(t)
		last.crash(t)
		testenv.Await(t, "the failover", func() bool { return !hasCopies() })
		last.relaunch(t)
		testenv.Await(t, "the first copies", hasCopies)
		if second.crash(t); i < 3 {
			second.relaunch(t)
		}
		if third.crash(t); i >= 3 {
			second.relaunch(t)
		}
		third.relaunch(t)
		untilWhole(t, last, 3)
		last.checkRestartKeys(t, func(slot uint16) bool {
			return slices.ContainsFunc(copied, func(r member.SlotRange) bool { return r.From <= slot && slot <= r.To })
		})
	}
}
