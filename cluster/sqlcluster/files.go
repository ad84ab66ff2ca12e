package sqlcluster

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlshard"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/durable"
)

const (
	consentFile = "mysql.json"
	diskFile    = "disk.json"
	ownerFile   = "node.json" // a file in a replica's folder; it holds the node ID under which the replica was created, which 1.0.0-rc1 needs

	stagingSuffix = ".new"     // marks a replica that is being created
	trashSuffix   = ".deleted" // marks a replica that is being deleted
	keptSuffix    = ".kept"    // the directories that were set aside when a replica left the node
	lostSuffix    = ".lost"    // marks the binary log of the entries that a recovery has discarded

	folderMode = 0o700
	fileMode   = 0o600
)

// A consent records that the node's owner has allowed the node to serve a cluster's tables.
type consent struct {
	Cluster string       `json:"cluster"` // "" if the node has never served a cluster's tables
	Node    route.NodeID `json:"node"`
	Offered string       `json:"offered"` // the cluster whose home shard may copy the node's own data directory

	Known *topology.MySQL `json:"known"` // kept for a new cluster after `panda cluster leave --force`
}

func (c *consent) covers(s *topology.State, self route.NodeID) bool {
	return self != 0 && c.Cluster == s.Cluster && c.Node == self && s.MySQL != nil
}

// readJSON leaves v unchanged if the file does not exist.
func readJSON(path string, v any) error {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(b, v)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

func writeJSON(path string, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return durable.WriteFile(path, b, fileMode)
}

// A disk is the folder that holds the node's replicas.
type disk struct {
	path string

	mu         sync.Mutex
	ID         string                  `json:"id"`
	Bootstraps map[uint64]consensus.ID `json:"births"` // for each group, the ID of the replica that bootstraps it
}

// openDisk creates the folder, with a new identity, if it is missing.
func openDisk(path string) (*disk, error) {
	d := &disk{path: path}
	if err := errors.Join(durable.MkdirAll(path, folderMode), readJSON(filepath.Join(path, diskFile), d)); err != nil {
		return nil, err
	}
	if d.Bootstraps == nil {
		d.Bootstraps = map[uint64]consensus.ID{}
	}
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		if _, _, ok := parseFolder(strings.TrimSuffix(e.Name(), trashSuffix)); ok && strings.HasSuffix(e.Name(), trashSuffix) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(path, e.Name())))
		}
	}
	if err != nil || d.ID != "" {
		return d, err
	}
	d.ID = rand.Text()
	return d, writeJSON(filepath.Join(path, diskFile), d)
}

// firstReplica returns the ID of the replica on this disk that bootstraps a group, or 0.
func (d *disk) firstReplica(group uint64) consensus.ID {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.Bootstraps[group]
}

func (d *disk) recordBootstrap(group uint64, first consensus.ID) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.Bootstraps[group] = first
	err := writeJSON(filepath.Join(d.path, diskFile), d)
	if err != nil {
		delete(d.Bootstraps, group)
	}
	return err
}

func folderName(shard int, group uint64) string { return fmt.Sprintf("shard-%d-%x", shard, group) }

func parseFolder(name string) (shard int, group uint64, ok bool) {
	_, err := fmt.Sscanf(name, "shard-%d-%x", &shard, &group)
	return shard, group, err == nil && name == folderName(shard, group)
}

func (d *disk) folder(shard int, group uint64) string {
	return filepath.Join(d.path, folderName(shard, group))
}

// folders returns the paths of all replicas, by group.
func (d *disk) folders() (map[uint64]string, error) {
	found := map[uint64]string{}
	entries, err := os.ReadDir(d.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		if _, group, ok := parseFolder(e.Name()); ok {
			found[group] = filepath.Join(d.path, e.Name())
		}
	}
	return found, nil
}

// setAside returns the paths of the directories that were set aside, both those inside replicas' folders and those kept
// from replicas that have left.
func (d *disk) setAside() (paths []string) {
	entries, _ := os.ReadDir(d.path) // the result is only shown in the status
	for _, e := range entries {
		if _, _, ok := parseFolder(strings.TrimSuffix(e.Name(), keptSuffix)); ok {
			paths = append(paths, sqlshard.Replaced(filepath.Join(d.path, e.Name()))...)
		}
	}
	return paths
}

// exists reports whether a path exists. It also returns true if the path cannot be examined, so that the caller gets
// the error when it uses the path.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// createFolder creates a replica's folder, unless it already exists.
func createFolder(path string, self route.NodeID) error {
	if exists(filepath.Join(path, ownerFile)) {
		return nil
	}
	if err := durable.MkdirAll(path, folderMode); err != nil {
		return err
	}
	return writeJSON(filepath.Join(path, ownerFile), self)
}

// removeFolder deletes a replica's folder. It renames the folder first, so that a crash never leaves a partial replica.
func removeFolder(path string) error {
	if !exists(path) {
		return nil
	}
	trash := strings.TrimSuffix(path, stagingSuffix) + trashSuffix
	if err := errors.Join(os.RemoveAll(trash), durable.Rename(path, trash)); err != nil {
		return err
	}
	return os.RemoveAll(trash)
}
