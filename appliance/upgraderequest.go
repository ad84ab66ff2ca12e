package appliance

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Errors of RequestUpgrade.
var (
	errNoPeers    = errors.New("not supported on this platform; send SIGUSR2 to upgrade a node, and see its log for the result")
	errNotTheNode = errors.New("another process answers at its address")
	errMySQLD     = errors.New("panda mysqld cannot hand over to a new process. Install the new binary and restart the server, for example with " +
		"service mysql restart; as in MySQL, that empties MEMORY tables and undoes SET GLOBAL. " +
		"To upgrade without a restart in future, serve the directory with panda serve --mysql-datadir")
	errHungUp = errors.New("the node closed the connection before confirming that the new process is serving; see its log")
)

// UpgradeOptions are the flags of panda upgrade.
type UpgradeOptions struct {
	Binary       string // "": the path under which the node was started
	WithoutItems bool   // let a new process that cannot take over the items start without them
	AllowLoss    bool   // allow the loss of run-time changes and of the rows of MEMORY tables
	// MySQLUser and MySQLPassword let the new process read the settings of 1.0.0-rc1 or earlier. Both may be "".
	MySQLUser, MySQLPassword string
}

// firstStepTimeout is how long a node may take to begin an upgrade. It first finishes an upgrade that SIGUSR2 has started.
const firstStepTimeout = 5 * time.Minute

// RequestUpgrade asks the node in process pid to hand over to a new process, and returns the new process's id. It
// reports each step to the callback.
func RequestUpgrade(pid int, o UpgradeOptions, step func(text string)) (int, error) {
	if !peersKnown {
		return 0, errNoPeers
	}
	conn, err := net.DialTimeout("unix", controlPrefix+strconv.Itoa(pid), controlTimeout)
	if err != nil {
		if servers, _ := BackupNodes(); errors.Is(err, syscall.ECONNREFUSED) && slices.Contains(servers, pid) { // only panda mysqld has a backup socket but no upgrade socket
			return 0, fmt.Errorf("process %d: %w", pid, errMySQLD)
		}
		return 0, fmt.Errorf("process %d cannot be reached: %w", pid, err)
	}
	defer conn.Close()
	// Any process could have taken the name while no node held it.
	uid, peer, err := peerOf(conn.(*net.UnixConn))
	if err != nil || peer != pid {
		return 0, fmt.Errorf("process %d: %w (%v)", pid, errNotTheNode, err)
	}
	warnings, err := listenAsRequester(pid, uid, o)
	if err != nil {
		step(fmt.Sprintf("WARNING: if the node runs 1.0.0-rc1 or earlier, --allow-loss and the MySQL login have no effect, and warnings appear only in the node's log: %v", err))
	}
	defer warnings()
	conn.SetDeadline(time.Now().Add(firstStepTimeout))
	json.NewEncoder(conn).Encode(upgradeRequest{Binary: o.Binary, WithoutItems: o.WithoutItems, AllowLoss: o.AllowLoss}) // a node that refuses has already replied and closed the connection
	for in := json.NewDecoder(conn); ; {
		var r upgradeReply
		if err := in.Decode(&r); err != nil {
			return 0, fmt.Errorf("%w (%v)", errHungUp, err)
		}
		switch {
		case r.Error != "":
			return 0, errors.New(r.Error)
		case r.PID != 0:
			for _, text := range warnings() {
				step("WARNING: " + text)
			}
			return r.PID, nil
		}
		conn.SetDeadline(time.Time{}) // saving and loading the keys may take any time, and the node times its successor
		step(r.Step)
	}
}

// Nodes lists the processes that accept upgrade requests.
func Nodes() ([]int, error) {
	if !peersKnown {
		return nil, errNoPeers
	}
	sockets, err := os.ReadFile("/proc/net/unix")
	if err != nil {
		return nil, err
	}
	return nodesIn(string(sockets)), nil
}

// UpgradeCandidates is like Nodes, but fails with advice if only panda mysqld is running.
func UpgradeCandidates() ([]int, error) {
	servers, _ := BackupNodes() // list these first, because a starting node opens its backup socket last
	nodes, err := Nodes()
	if err == nil && len(nodes) == 0 && len(servers) > 0 {
		err = errMySQLD
	}
	return nodes, err
}

// nodesIn finds the nodes in the kernel's list of Unix sockets. The last field of each line is the socket's name. The
// list has both listening and connected sockets.
func nodesIn(sockets string) []int { return socketOwners(sockets, controlPrefix) }

// socketOwners returns the process ids that follow `prefix` in the names of sockets.
func socketOwners(sockets, prefix string) (pids []int) {
	seen, ownNamespace := map[int]bool{}, namespaceSuffix()
	for line := range strings.Lines(sockets) {
		_, number, found := strings.Cut(line, " "+prefix)
		pid, err := strconv.Atoi(strings.TrimSuffix(strings.TrimSpace(number), ownNamespace))
		if found && err == nil && pid > 0 && !seen[pid] {
			seen[pid] = true
			pids = append(pids, pid)
		}
	}
	return pids
}
