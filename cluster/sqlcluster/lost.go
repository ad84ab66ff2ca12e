package sqlcluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/durable"
)

// supersededFile marks the node's own data directory once the cluster's tables have replaced it. That directory has
// outdated rows and accounts, so it must not be served again even if cluster.dir is lost.
const supersededFile = "panda-superseded"

func (n *Node) supersededPath() string {
	return filepath.Join(n.server.Options().DataDir, supersededFile)
}

// The contents of supersededFile.
const (
	stillMember = "member\n"
	hasLeft     = "left\n"
)

// markSuperseded marks the node's own data directory with supersededFile. It does nothing if the directory is missing
// or not yet initialized.
func (n *Node) markSuperseded(state string) {
	if _, err := os.Stat(filepath.Join(n.server.Options().DataDir, "ibdata1")); err != nil {
		return
	}
	if before, _ := os.ReadFile(n.supersededPath()); string(before) != state {
		if err := durable.WriteFile(n.supersededPath(), []byte(state), fileMode); err != nil {
			n.config.Log.Warn("[mysql] the node's own data directory cannot be marked as outdated", "error", err)
		}
	}
}

// recoverConsent recreates a lost consent file if the node has a replica of one of the cluster's current groups. Such a
// replica proves that the consent was given.
func (n *Node) recoverConsent() error {
	m := n.member.Load()
	s, self := m.State(), m.Self()
	if _, err := os.Stat(n.consentPath()); !errors.Is(err, fs.ErrNotExist) || self == 0 || s.MySQL == nil {
		return nil
	}
	entries, _ := os.ReadDir(n.config.ReplicaDir) // if the folder cannot be read, there is no evidence of consent
	for _, e := range entries {
		_, group, ok := parseFolder(e.Name())
		if ok && slices.ContainsFunc(s.MySQL.Shards, func(shard topology.Shard) bool { return shard.Group == group && slices.Contains(shard.Target, self) }) {
			n.config.Log.Warn("[mysql] recreating a missing file", "file", n.consentPath())
			return n.changeConsent(func(c *consent) { c.Cluster, c.Node = s.Cluster, self })
		}
	}
	return nil
}

// serveOwn serves the node's own data directory when the node has no consent file. If a cluster has superseded that directory,
// the file may have been lost, and serveOwn refuses MySQL's clients. The exception is a node that has left its cluster and
// still has its replicas' folder: on that node, the operator has removed the file on purpose.
func (n *Node) serveOwn() error {
	state, err := os.ReadFile(n.supersededPath())
	if errors.Is(err, fs.ErrNotExist) {
		return n.server.ServeOwn()
	}
	if _, err := os.Stat(filepath.Join(n.config.ReplicaDir, diskFile)); err == nil && string(state) == hasLeft {
		return errors.Join(os.Remove(n.supersededPath()), n.server.ServeOwn())
	}
	n.config.Log.Error(fmt.Sprintf("[mysql] MySQL's clients are refused: this node has served a cluster's tables, but the files that record this are missing from %s. "+
		"Put back the latest version of those files, or join the cluster again, or run panda cluster enable-mysql. To serve the outdated tables of its own directory, remove %s and restart",
		n.config.Dir, n.supersededPath()))
	n.lostState = true
	return n.server.Refuse("this node has lost the files of its cluster")
}
