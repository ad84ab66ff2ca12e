package sqlcluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/sqlshard"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/datadir"
)

const (
	replicasDefault = 3
	problemsMax     = 50       // maximum number of tables that an error lists
	spareBytes      = 64 << 20 // free disk space required in addition to a copy of the node's tables
)

var errNoMySQL = errors.New("this node was started without MySQL; restart it with --mysql and --data, or with --mysql-datadir")

// awaitStart waits until the node serves MySQL, which takes a few seconds if the data directory is new.
func (n *Node) awaitStart(ctx context.Context) error {
	if !n.config.HasMySQL {
		return errNoMySQL
	}
	select {
	case <-n.started:
		return n.server.Options().Unsuitable
	case <-ctx.Done():
		return ctx.Err()
	}
}

// checkOffer returns an error unless this node can enable MySQL in a cluster. If the node has replicas from an
// abandoned cluster, the result describes that cluster's shards. If the result is nil, the node's own tables become the
// home shard.
func (n *Node) checkOffer(ctx context.Context) (former *topology.MySQL, err error) {
	if err := n.awaitStart(ctx); err != nil {
		return nil, err
	}
	c := n.consent.Load()
	if c.Cluster == "" {
		if _, err := n.restoredLayout(); err != nil {
			return nil, err
		}
		return nil, n.server.InspectOwn(func(dir *datadir.Dir, _ bool) error {
			return errors.Join(checkTables(dir), dir.CheckNonePrepared(), checkRoom(n.server.Options().DataDir, n.config.ReplicaDir))
		})
	}
	folders, err := (&disk{path: n.config.ReplicaDir}).folders()
	if err != nil {
		return nil, err
	}
	if c.Known != nil && slices.ContainsFunc(c.Known.Shards, func(s topology.Shard) bool { return folders[s.Group]+folders[s.Former] != "" }) {
		return c.Known, nil
	}
	return nil, fmt.Errorf("this node has left a cluster and has none of that cluster's tables; to start from the node's own data directory, remove %s and restart the node", n.consentPath())
}

// checkTables lists the tables that cannot be replicated.
func checkTables(dir *datadir.Dir) error {
	problems, err := sqlshard.Unreplicable(dir)
	if err != nil || len(problems) == 0 {
		return err
	}
	return fmt.Errorf("a cluster replicates only InnoDB tables; convert these first:%s", conversionScript(problems))
}

// conversionScript returns lines of SQL that convert tables. Everything but the statements is a comment.
func conversionScript(problems []sqlshard.Problem) string {
	var text strings.Builder
	for _, p := range problems[:min(len(problems), problemsMax)] {
		table := strings.ReplaceAll(p.Table, "\n", " ")
		if strings.HasPrefix(p.Remedy, "ALTER TABLE ") {
			fmt.Fprintf(&text, "\n  %s; -- %s is %s", p.Remedy, table, p.Engine)
		} else {
			fmt.Fprintf(&text, "\n  -- %s is %s: %s", table, p.Engine, p.Remedy)
		}
	}
	if more := len(problems) - problemsMax; more > 0 {
		fmt.Fprintf(&text, "\n  -- and %d more", more)
	}
	return text.String()
}

// checkRoom returns an error unless the replicas' folder has room for a copy of the node's own data directory.
func checkRoom(own, replicaDir string) error {
	if _, err := openDisk(replicaDir); err != nil {
		return err
	}
	replicas, err := os.Stat(replicaDir)
	if err != nil {
		return err
	}
	needed := int64(spareBytes)
	inside := fmt.Errorf("%s is inside MySQL's data directory; set cluster.mysql_dir to another folder", replicaDir)
	if info, err := os.Stat(own); err == nil && os.SameFile(info, replicas) {
		return inside
	}
	err = walkTree(own, ".", func(_ string, info fs.FileInfo) error {
		if os.SameFile(info, replicas) {
			return inside
		}
		needed += info.Size()
		return nil
	})
	var space syscall.Statfs_t
	if err := errors.Join(err, syscall.Statfs(replicaDir, &space)); err != nil {
		return err
	}
	if free := int64(space.Bavail) * int64(space.Bsize); free < needed {
		return fmt.Errorf("the home shard starts as a copy of %s; the copy needs %d MB, but %s has %d MB free; set cluster.mysql_dir to another folder",
			own, needed>>20, replicaDir, free>>20)
	}
	return nil
}

// enable makes this node serve the cluster's tables. The first node that is enabled supplies the initial tables.
func (n *Node) enable(ctx context.Context, o *Order) (note string, err error) {
	m := n.member.Load()
	if m.Self() == 0 {
		return "", member.ErrAlone
	}
	if o.Joined && !n.config.HasMySQL {
		return "", nil
	}
	if err := errors.Join(n.awaitStart(ctx), m.Refresh(ctx)); err != nil {
		return "", err
	}
	s, self := m.State(), m.Self()
	if o.Replicas != 0 && s.MySQL != nil {
		if err := m.ChangeMySQL(ctx, &topology.MySQLChange{Replicas: o.Replicas}); err != nil {
			return "", err
		}
	}
	if !n.consent.Load().covers(s, self) {
		if s.MySQL == nil && o.Joined {
			return "", topology.ErrNoMySQL
		} else if s.MySQL == nil {
			note, err = n.offerTables(ctx, s, o)
		} else if note, err = n.enlist(ctx, s, o); errors.Is(err, errKeepsOwn) {
			return note, nil
		}
		if err == nil {
			err = n.changeConsent(func(c *consent) { c.Cluster, c.Node = s.Cluster, self })
		}
		if err != nil {
			return "", err
		}
	}
	if err := n.reconcile(); err != nil {
		return "", err
	}
	return note, n.awaitFirstReplicas(ctx)
}

func (n *Node) changeConsent(change func(*consent)) error {
	n.changing.Lock()
	defer n.changing.Unlock()
	next := *n.consent.Load()
	change(&next)
	return n.storeConsent(&next)
}

// offerTables enables MySQL in the cluster, with this node's tables.
func (n *Node) offerTables(ctx context.Context, s *topology.State, o *Order) (note string, err error) {
	former, err := n.checkOffer(ctx)
	if err != nil {
		return "", err
	}
	d, err := openDisk(n.config.ReplicaDir)
	if err != nil {
		return "", err
	}
	m := n.member.Load()
	e, err := n.enlisting(m.Self(), d)
	if err != nil {
		return "", err
	}
	change := &topology.MySQLChange{Enable: &topology.Enabling{Enlisting: e, Replicas: replicasDefault, Trusted: o.Trust, Former: former}}
	if former == nil {
		if change.Enable.Version, err = n.ownVersion(); err != nil {
			return "", err
		}
		if change.Enable.Restored, err = n.restoredLayout(); err != nil {
			return "", err
		}
	}
	if o.Replicas != 0 {
		change.Enable.Replicas = o.Replicas
	}
	if err := s.Clone().ChangeMySQL(change); err != nil { // the voters make the same check, but this node does not trust them yet
		return "", err
	}
	if former != nil {
		note = "MySQL continues from this node's replicas. Commits that had not reached them are lost.\n" +
			"If this node has no replica of a shard, that shard waits until a node with a replica joins; see `panda cluster status`."
		return note, m.ChangeMySQL(ctx, change)
	}
	var allowPrepare func() // a replica does not open with a prepared XA branch, and clients still use the directory
	err = n.server.InspectOwn(func(dir *datadir.Dir, _ bool) (err error) {
		allowPrepare, err = dir.RefusePrepare()
		return err
	})
	if err != nil {
		return "", err
	}
	note = n.warnOfPersisted(fmt.Sprintf("The cluster serves a copy of %s. The original is no longer used or changed.", n.server.Options().DataDir))
	if err = n.changeConsent(func(c *consent) { c.Offered = s.Cluster }); err == nil {
		err = m.ChangeMySQL(ctx, change)
	}
	if err != nil {
		allowPrepare()
		return "", err
	}
	return note, nil
}

// warnOfPersisted adds the variables of SET PERSIST to a note. The node must still serve its own data directory.
func (n *Node) warnOfPersisted(note string) string {
	if names := n.server.PersistedNames(); names != nil {
		note += "\nWarning: the values of SET PERSIST no longer apply. Repeat them with SET GLOBAL, which lasts in a cluster: " + strings.Join(names, ", ")
	}
	return strings.TrimPrefix(note, "\n")
}

var errKeepsOwn = errors.New("the node goes on serving its own tables")

// mayHaveOwnTables reports whether the node still uses its own data directory, and the cluster has no copy of it.
func (n *Node) mayHaveOwnTables(s *topology.State) bool {
	c := n.consent.Load()
	return c.Cluster == "" && c.Offered != s.Cluster && !n.lostState
}

// enlist adds this node to those that serve the cluster's tables. If the node has its own tables, joining the cluster
// is not enough: the operator must enable MySQL explicitly.
func (n *Node) enlist(ctx context.Context, s *topology.State, o *Order) (note string, err error) {
	if n.mayHaveOwnTables(s) {
		own := n.server.Options().DataDir
		err = n.server.InspectOwn(func(_ *datadir.Dir, hasTables bool) error {
			if hasTables && o.Joined {
				note = fmt.Sprintf("This node has MySQL tables of its own in %s, and goes on serving those.\n"+
					"`panda cluster enable-mysql` makes the node serve the cluster's tables instead, and leaves its own tables untouched.", own)
				return errKeepsOwn
			} else if hasTables {
				note = fmt.Sprintf("This node's own tables stay in %s, and are no longer served.", own)
			}
			return nil
		})
		if err != nil {
			return note, err
		}
		note = n.warnOfPersisted(note)
	}
	d, err := openDisk(n.config.ReplicaDir)
	if err != nil {
		return "", err
	}
	m := n.member.Load()
	e, err := n.enlisting(m.Self(), d)
	if err != nil {
		return "", err
	}
	return note, m.ChangeMySQL(ctx, &topology.MySQLChange{Enlist: &e})
}

// awaitFirstReplicas waits until the shards that start from this node's tables are ready, or one of them has failed.
func (n *Node) awaitFirstReplicas(ctx context.Context) (failure error) {
	t := n.membership.Load()
	if t == nil {
		return member.ErrAlone
	}
	isReady := func(v *view) bool {
		return !slices.ContainsFunc(v.state.MySQL.Shards, func(s topology.Shard) bool {
			return !s.Ready && s.Bootstrap.Node == t.self && s.Bootstrap.Origin != topology.Empty
		})
	}
	for {
		step, cancel := context.WithTimeout(ctx, reconcileEvery)
		err := t.await(step, isReady)
		cancel()
		if err == nil || ctx.Err() != nil || t.ctx.Err() != nil {
			return err
		}
		for _, r := range t.localStatus() {
			if r.Error != "" {
				return fmt.Errorf("shard %d: %s; the node keeps trying", r.Shard, r.Error)
			}
		}
	}
}
