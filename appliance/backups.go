package appliance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/dashboard"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/appliance/status"
)

// backupPrefix, followed by a process id, names the abstract Unix socket on which a server accepts backup requests. The
// socket admits only root and the server's own user, who can read the server's files and memory anyway.
const backupPrefix = "@panda/backup/"

// backupSockets returns the names of a process's socket. The second name is needed when servers in different containers
// have the same process id and share a network namespace, which makes their socket names collide.
func backupSockets(pid int) []string {
	name := backupPrefix + strconv.Itoa(pid)
	return []string{name, name + namespaceSuffix()}
}

func namespaceSuffix() string {
	namespace, _ := os.Readlink("/proc/self/ns/pid") // without the namespace, both names may already be in use
	return "/" + namespace
}

var errNoBackups = errors.New("backups of a running node need Linux")

// backups is a node's backup service. It is empty until the node starts serving.
type backups struct {
	service  atomic.Pointer[backup.Service]
	archiver atomic.Pointer[backup.Archiver] // nil: there is no archive
	listener net.Listener                    // nil if the service is not listening

	removed atomic.Bool // see backup.Cluster.Removed

	membershipMu sync.Mutex // guards the following fields, and changes of `removed`
	member       bool       // recordMembership was last called with true
	exiting      bool       // between the removal and the state without a table
}

// noteRemoval is called when the cluster has removed the node.
func (n *Node) noteRemoval() {
	n.backups.membershipMu.Lock()
	defer n.backups.membershipMu.Unlock()
	n.backups.exiting = true
	n.recordMembership(false)
}

// noteClusterState is called for each of a cluster's states. Some may still arrive after the removal.
func (n *Node) noteClusterState(hasTable bool) {
	b := &n.backups
	b.membershipMu.Lock()
	defer b.membershipMu.Unlock()
	if !hasTable {
		b.exiting = false
	} else if !b.exiting && !b.member {
		n.recordMembership(true)
	}
}

func (n *Node) recordMembership(member bool) {
	n.backups.removed.Store(!member)
	if n.backups.member = member; !n.config.Persist.On() {
		return
	}
	if err := backup.NoteRemoved(n.config.Persist.Folder, !member); err != nil {
		n.log.Error("[archive] the data folder cannot record whether the node is in a cluster", "error", err)
	}
}

func (b *backups) listen(s *backup.Service) {
	b.service.Store(s)
	if !peersKnown {
		return
	}
	var err error
	for _, name := range backupSockets(os.Getpid()) {
		if b.listener, err = net.Listen("unix", name); err == nil {
			go acceptBackups(b.listener, s) // ends with the listener
			return
		}
	}
	s.Log.Warn("panda backup will not find this process", "error", err)
}

func acceptBackups(l net.Listener, s *backup.Service) {
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		} else if err != nil { // out of descriptors
			time.Sleep(time.Second)
			continue
		}
		uid, _, err := peerOf(conn.(*net.UnixConn))
		if err == nil && uid != 0 && uid != os.Geteuid() {
			err = fmt.Errorf("user %d may not back up or restore this node: only root and user %d may do so", uid, os.Geteuid())
		}
		if err != nil {
			backup.Refuse(conn, err)
			continue
		}
		go s.Serve(conn, true) // ends with Service.Close
	}
}

// serveMember serves another node of the cluster.
func (b *backups) serveMember(conn net.Conn) {
	if s := b.service.Load(); s != nil {
		s.Serve(conn, false)
	}
}

// close ends all backups and restores. The event loops must still be running.
func (b *backups) close() {
	if b.listener != nil {
		b.listener.Close()
	}
	b.archiver.Swap(nil).Close()
	b.service.Load().Close()
}

// listenBackups lets `panda backup` and `panda restore` reach the node. Call it once the node is serving all its
// protocols.
func (n *Node) listenBackups() {
	keys := &backup.Keyspace{Store: n.store, Stream: n.effects, Objects: n.objects, OnLoop: func(f func()) { n.net.Post(0, f) }, LogIsFull: n.firstLoopMustWait,
		Logins: n.keyLogins, Commit: n.commitKeys}
	if n.tier != nil {
		keys.FetchTier = n.fetchTier
	}
	if n.keyspace != nil && n.keyspace.Logs() {
		keys.ReadHistory = n.keyspace.ReadHistory
	}
	if srv := n.redis.server; srv != nil {
		keys.Databases, keys.Functions, keys.LoadFunctions = int(n.config.Redis.Settings.Int("databases")), srv.Functions, n.redis.loadEverywhere
		keys.Users, keys.Loads, keys.IsReadOnly, keys.ServeBlocked = srv.UserLines, n.redis.countLoads, srv.IsReadOnlyReplica, srv.ServeBlocked
	}
	s := &backup.Service{Release: n.config.Version, Log: n.log, Keys: keys}
	if n.mysql != nil {
		s.Tables, s.TailLog = n.mysql, n.mysql.TailLog
	}
	if m := n.member; m != nil {
		s.Cluster = &backup.Cluster{Self: m.Self, Table: m.Router.Load, Ready: n.replica.Ready, HasKeys: n.replica.HasKeys, Dial: m.DialBackup, OneOwner: n.replica.OneOwner,
			Removed: n.backups.removed.Load, Refresh: m.Refresh, IsMoving: n.shards.IsMoving,
			HasTables: func() bool { return m.State().MySQL != nil }, ServesTables: n.shards.Serves, Holders: n.shards.Holders, LayoutPath: n.shards.LayoutPath}
	}
	if err := s.CheckRestoredShards(); err != nil {
		n.log.Warn("[mysql] " + err.Error())
	}
	n.backups.listen(s)
	parts := backup.Parts{Keys: n.config.Persist.On(), Tables: n.mysql != nil}
	if a := n.config.Archive; a.Folder != "" && (parts.Keys || parts.Tables) {
		n.log.Info("[archive] keeping an archive", "folder", a.Folder, "keys", parts.Keys, "tables", parts.Tables)
		data, tables := n.config.Persist.Folder, ""
		dir := n.config.MySQL.DataDir
		if dir == "" && n.mysql != nil { // the data directory was created after startup
			dir = n.mysql.DataDir()
		}
		switch {
		case dir == "":
		case !parts.Keys && !isSameFile(filepath.Dir(filepath.Clean(dir)), data):
			data = dir
		case n.member == nil: // only outside a cluster, because a cluster may replace the tables' directory
			tables = dir
		}
		n.backups.archiver.Store(backup.StartArchiver(s, backup.ArchiveOptions{Dir: a.Folder, DataDir: data, TablesDir: tables, Parts: parts, BackupEvery: a.BackupEvery, Keep: a.Keep}))
	}
}

// archiveStatus describes the parts of the archive, if there is one.
func (b *backups) archiveStatus() (list []status.Archive) {
	for _, s := range b.archiver.Load().Status() {
		part := status.Archive{Part: s.Part, Failure: s.Failure, Gaps: s.Gaps, Copying: s.Copying, DiskFree: s.DiskFree, DiskLow: s.DiskLow}
		if !s.Through.IsZero() {
			part.ThroughMS, part.BackupMS = s.Through.UnixMilli(), s.Backup.UnixMilli()
		}
		list = append(list, part)
	}
	return list
}

var errNoArchive = errors.New("this node keeps no archive: set archive.folder, or run panda backup")

// List implements dashboard.Archive.
func (b *backups) List() (*dashboard.Backups, error) {
	a := b.archiver.Load()
	if a == nil {
		return nil, errNoArchive
	}
	copies, periods, damage := a.List()
	list := &dashboard.Backups{Folder: a.Dir, EverySeconds: a.BackupEvery.Seconds(), KeepSeconds: a.Keep.Seconds()}
	for _, c := range copies {
		list.Copies = append(list.Copies, dashboard.Backup{Part: c.Part, Name: c.Name, FromMS: c.From.UnixMilli(), ThroughMS: c.Through.UnixMilli(), Bytes: c.Bytes})
	}
	for _, p := range periods {
		list.Periods = append(list.Periods, dashboard.Backup{Part: p.Part, FromMS: p.From.UnixMilli(), ThroughMS: p.Through.UnixMilli()})
	}
	if damage != nil {
		list.Damage = damage.Error()
	}
	return list, nil
}

// CopyNow implements dashboard.Archive.
func (b *backups) CopyNow() error {
	if a := b.archiver.Load(); a != nil {
		return a.CopyNow()
	}
	return errNoArchive
}

// findArchiveFolder makes the archive's name absolute, as findDataFolder does.
func findArchiveFolder(a *config.Archive) (err error) {
	if a.Folder == "" {
		return nil
	}
	if state, _, _ := strings.Cut(os.Getenv("STATE_DIRECTORY"), ":"); state != "" && !filepath.IsAbs(a.Folder) {
		a.Folder = filepath.Join(state, a.Folder)
	}
	a.Folder, err = filepath.Abs(a.Folder)
	return err
}

// replicasWaitMax bounds a restore's wait for replicas. The voters drop a replica that is silent much sooner.
const replicasWaitMax = time.Minute

// commitKeys implements backup.Keyspace.Commit.
func (n *Node) commitKeys(ctx context.Context) error {
	if n.member != nil && n.config.Cluster.Confirms() {
		for barrier, began := n.replica.Barrier(), time.Now(); n.confirmed.Load() < barrier; time.Sleep(time.Millisecond) {
			if ctx.Err() != nil || time.Since(began) > replicasWaitMax {
				return errors.New("the replicas have not confirmed the keys; see panda cluster status")
			}
			n.replica.FlushNow()
		}
	}
	if n.keyspace != nil && n.keyspace.Logs() {
		return n.keyspace.Sync()
	}
	return nil
}

func (n *Node) firstLoopMustWait() bool {
	if n.keyspace == nil || !n.keyspace.Logs() {
		return false
	}
	_, full := n.keyspace.Loop(0).Full()
	return full
}

// listenTableBackups is listenBackups for `panda mysqld`.
func listenTableBackups(log *slog.Logger) func(*mysqld.Server) (stop func()) {
	return func(s *mysqld.Server) func() {
		b := new(backups)
		b.listen(&backup.Service{Release: mysqld.Version, Log: log, Tables: s})
		return b.close
	}
}

// BackupNodes lists the processes that can be backed up.
func BackupNodes() ([]int, error) {
	if !peersKnown {
		return nil, errNoBackups
	}
	sockets, err := os.ReadFile("/proc/net/unix")
	return socketOwners(string(sockets), backupPrefix), err
}

// DialBackup connects to the backup service of a process.
func DialBackup(pid int) (net.Conn, error) {
	if !peersKnown {
		return nil, errNoBackups
	}
	failure := fmt.Errorf("process %d does not offer panda backups: it may still be starting, run an older version, or be in another container", pid)
	for _, name := range backupSockets(pid) {
		conn, err := net.DialTimeout("unix", name, controlTimeout)
		if err != nil {
			continue
		}
		if _, peer, err := peerOf(conn.(*net.UnixConn)); err == nil && peer == pid { // any process can bind an unused name
			return conn, nil
		}
		conn.Close()
		failure = fmt.Errorf("process %d: %w", pid, errNotTheNode)
	}
	return nil, failure
}

func isSameFile(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}
