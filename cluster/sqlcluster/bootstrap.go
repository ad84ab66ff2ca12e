package sqlcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlshard"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/durable"
)

var errNotOffered = errors.New("the cluster expects this node's own tables to become the home shard, but `panda cluster enable-mysql` has not been run here")

// mayBootstrap reports whether this node should create the first replica of a shard's group. A disk never bootstraps
// the same group twice, even if the replica is gone and the topology is outdated.
func (d *disk) mayBootstrap(shard *topology.Shard, self route.NodeID) bool {
	return shard.Bootstrap.Node == self && shard.Bootstrap.Disk == d.ID && d.firstReplica(shard.Group) == 0
}

// createFirstReplica creates the first replica of a shard, if that is this node's task. It prepares a staging folder,
// records the replica's Raft ID, and then renames the folder. After a crash it resumes or starts over.
func (k *keeper) createFirstReplica(shard *topology.Shard) error {
	folder := k.disk.folder(k.number, shard.Group)
	staging := folder + stagingSuffix
	if k.disk.mayBootstrap(shard, k.self) {
		if err := k.prepareData(shard, staging); err != nil {
			return fmt.Errorf("the shard cannot be created: %w", err)
		}
		first, err := sqlshard.Identify(staging, k.self)
		if err == nil {
			err = k.disk.recordBootstrap(shard.Group, first)
		}
		if err != nil {
			return err
		}
		k.node.config.Log.Info("[mysql] creating a shard", "shard", k.number, "from", shard.Bootstrap.Origin)
	}
	if k.disk.firstReplica(shard.Group) == 0 || !exists(staging) {
		return nil
	}
	return durable.Rename(staging, folder)
}

// prepareData fills the staging folder with the data directory from which the shard starts, if there is one.
func (k *keeper) prepareData(shard *topology.Shard, staging string) error {
	if shard.Bootstrap.Origin == topology.FormerGroup {
		if !exists(staging) {
			if err := k.applyFormerLog(shard.Former); err != nil {
				return err
			}
			if err := durable.Rename(k.disk.folder(k.number, shard.Former), staging); err != nil {
				return err
			}
		}
		return errors.Join(os.RemoveAll(filepath.Join(staging, sqlshard.LogFolder)), writeJSON(filepath.Join(staging, ownerFile), k.self))
	}
	if err := errors.Join(os.RemoveAll(staging), createFolder(staging, k.self)); err != nil || shard.Bootstrap.Origin == topology.Empty {
		return err
	}
	if k.node.consent.Load().Offered != k.cluster {
		return errNotOffered
	}
	if err := copyTree(k.ctx, k.node.ownDirectory(k.number), filepath.Join(staging, sqlshard.DataFolder)); err != nil {
		return errors.Join(err, os.RemoveAll(staging)) // the disk may be full
	}
	return nil
}

// applyFormerLog runs a surviving replica as the sole leader, without a network, until it has applied its whole log.
// The log includes commits that were acknowledged just before the majority was lost. If the replica is or becomes
// unusable, its directory is left unchanged, and the remaining entries are saved to a file.
func (k *keeper) applyFormerLog(group uint64) error {
	folder := k.disk.folder(k.number, group)
	if !exists(folder) {
		return fmt.Errorf("the replica in %s is missing", folder)
	}
	owner, err := sqlshard.LogOwner(folder) // a node gets a new ID each time it joins a cluster
	if err != nil {
		return err
	}
	self := cmp.Or(owner, k.self)
	host := consensus.NewHost(consensus.HostConfig{Self: self, Dial: dialNobody, Log: k.node.config.Log})
	defer host.Close()
	changed := make(chan struct{}, 1)
	r, err := k.openReplica(k.number, group, host, self, func() { signal(changed) })
	if err != nil {
		return err
	}
	for err = r.Group().Recover(); err == nil && !r.Group().Status().Serving; {
		select {
		case <-changed:
		case <-time.After(reconcileEvery):
			err = r.Group().Status().Err
		case <-k.ctx.Done():
			err = k.ctx.Err()
		}
	}
	usable := r.Group().Status().Usable // if the replica is still usable, the failure can be fixed, for example by freeing disk space
	failed := r.Close()
	stored, intact := r.Stored()
	if err == nil || failed != nil || !intact || usable || k.ctx.Err() != nil {
		return errors.Join(err, failed)
	}
	return k.saveLostEntries(folder, stored, err)
}

// saveLostEntries saves the log entries that follow the index `stored`. It writes them to a file beside a replica's
// folder.
func (k *keeper) saveLostEntries(folder string, stored uint64, cause error) error {
	f, err := os.OpenFile(folder+lostSuffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, fileMode)
	if err != nil {
		return err
	}
	count, err := sqlshard.WriteUnapplied(f, folder, stored)
	if !sqlshard.IsDiskFailure(err) { // a damaged log must not keep the shard down
		cause, err = errors.Join(cause, err), nil
	}
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		k.node.config.Log.Warn("[mysql] a shard continues without the entries that its replica cannot apply",
			"shard", k.number, "after", stored, "entries", count, "saved", f.Name(), "cause", cause)
	}
	return err
}

func dialNobody(context.Context, route.NodeID, string) (net.Conn, error) {
	return nil, errors.New("the replica is being recovered")
}
