package appliance

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/staging"
	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/persist"
	"github.com/pandabeardb/panda/internal/durable"
)

// dataFolderMode gives the user full access, and lets the group read the data for backups.
const dataFolderMode = 0o750

// Directories within the data folder, unless the settings name others.
const (
	mysqlFolder   = "mysql"
	clusterFolder = "cluster"
)

// FindDataFolder makes the data folder's path absolute, because a daemon changes its working directory. A relative path
// starts at the systemd unit's StateDirectory=, if there is one.
func FindDataFolder(c *config.Config) (err error) {
	if err := findArchiveFolder(&c.Archive); err != nil {
		return err
	}
	if !c.Persist.On() && c.Persist.Folder == "" {
		if c.MySQL.Enabled && c.MySQL.DataDir == "" {
			return errors.New("mysql.enabled needs persist.folder or mysql.datadir")
		}
		return nil
	}
	if state, _, _ := strings.Cut(os.Getenv("STATE_DIRECTORY"), ":"); state != "" && !filepath.IsAbs(c.Persist.Folder) {
		c.Persist.Folder = filepath.Join(state, c.Persist.Folder)
		if err := checkStateFolder(c, state); err != nil {
			return err
		}
	}
	folder, err := filepath.Abs(c.Persist.Folder)
	if err == nil {
		c.Persist.Folder = folder
	}
	if c.Persist.On() || c.MySQL.Enabled && c.MySQL.DataDir == "" {
		if err := staging.Check(c.Persist.Folder); err != nil {
			return err
		}
	}
	if c.MySQL.Enabled && c.MySQL.DataDir == "" {
		c.MySQL.DataDir = filepath.Join(c.Persist.Folder, mysqlFolder)
	}
	if c.Persist.On() && c.Cluster.Listen != "" && c.Cluster.Dir == "" {
		c.Cluster.Dir = filepath.Join(c.Persist.Folder, clusterFolder)
	}
	if !c.Persist.On() {
		return nil // the folder is only inspected; see warnUnusedFolder
	}
	return err
}

// checkStateFolder refuses to create a new data folder if the systemd unit's state directory itself contains data, for
// example because a backup was restored there. Otherwise the node would start empty, and its MySQL accounts would have
// no passwords.
func checkStateFolder(c *config.Config, state string) error {
	if used, _ := os.ReadDir(c.Persist.Folder); len(used) > 0 {
		return nil
	}
	entries, _ := os.ReadDir(state) // data that cannot be read would not be used anyway
	for _, e := range entries {
		_, noTables := os.Stat(filepath.Join(state, e.Name(), "ibdata1"))
		keys := c.Persist.On() && (e.Name() == keyspaceFile || strings.HasSuffix(e.Name(), ".snapshot"))
		if keys || c.MySQL.Enabled && c.MySQL.DataDir == "" && e.Name() == mysqlFolder && noTables == nil {
			return fmt.Errorf("%s has data (%s), but the data folder is %s, which is new: move the data there, or set persist.folder = %q",
				state, e.Name(), c.Persist.Folder, state)
		}
	}
	return nil
}

// keyspaceFile exists in every data folder that has been used.
const keyspaceFile = "KEYSPACE"

// warnUnusedFolder logs a warning if persistence is off but the data folder contains a keyspace.
func (n *Node) warnUnusedFolder() {
	p := &n.config.Persist
	if p.On() || n.config.AsMemcached || p.Folder == "" {
		return
	}
	if _, err := os.Stat(filepath.Join(p.Folder, keyspaceFile)); err == nil {
		n.log.Warn("the data folder contains a keyspace, which is not used because persist.mode is off", "folder", p.Folder)
	}
}

// checkUnusedMembership returns the cluster directory if a cluster's member is to serve its data folder without
// cluster.listen, and otherwise "". It returns an error unless member.CheckAlone allows that.
func checkUnusedMembership(c *config.Config) (dir string, err error) {
	if !c.Persist.On() || c.Cluster.Listen != "" {
		return "", nil
	}
	dir = cmp.Or(c.Cluster.Dir, filepath.Join(c.Persist.Folder, clusterFolder))
	if hasOthers, err := member.CheckAlone(dir); !hasOthers || err != nil {
		return "", err
	}
	return dir, nil
}

// recordUnusedMembership takes the result of checkUnusedMembership. It must be called before the node serves clients.
func (n *Node) recordUnusedMembership(dir string) error {
	if dir == "" {
		return nil
	}
	n.log.Warn("the data folder belongs to a member of a cluster, but cluster.listen is not set: this node serves only its own copies of keys, "+
		"which may be outdated, and can return to the cluster only by giving up its writes", "cluster_dir", dir)
	return member.RecordAlone(dir)
}

// giveDataFolder creates a missing data folder for the user that the process is about to become, because that user may
// lack the permission to create it. An existing folder is not changed. Errors are reported later, when the folder is
// opened.
func giveDataFolder(c *config.Config, uid, gid int) {
	if (c.Persist.On() || c.MySQL.Enabled) && os.Mkdir(c.Persist.Folder, dataFolderMode) == nil {
		os.Lchown(c.Persist.Folder, uid, gid)
		durable.SyncDir(filepath.Dir(c.Persist.Folder))
	}
}

// persistHint returns advice for the operator about an error in opening the data folder.
func persistHint(err error) string {
	switch {
	case errors.Is(err, dio.ErrInUse):
		return " (another node is using it; stop that node, or give this one its own folder)"
	case persist.IsVersion(err):
		return " (start the version of panda that wrote it, or use another folder)"
	case errors.Is(err, persist.ErrMemory):
		return " (raise memory.limit, or allow memory.evictions)"
	case errors.Is(err, syscall.EROFS):
		return " (it is read-only; use another folder or a writable mount, or in a systemd unit set StateDirectory= or ReadWritePaths=)"
	case errors.Is(err, fs.ErrPermission):
		return " (the folder and its contents must belong to the user that panda runs as)"
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return " (starting needs 1 MB of free disk space, and with persist.salvage also room for a snapshot)"
	case errors.Is(err, syscall.ENOTDIR):
		return " (it is not a folder)"
	case persist.IsDamage(err):
		return " (persist.salvage = true loads the intact parts; copy the folder first; in a cluster, see the troubleshooting guide)"
	case errors.Is(err, persist.ErrFolder):
		return " (the data folder must be empty or contain only panda's files; if it is panda's, copy it, remove that file, and start with persist.salvage = true)"
	}
	return ""
}
