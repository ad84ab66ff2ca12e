package appliance

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/persist"
)

// dataFolderMode is for the operator's data: the user's, and the group's to back up.
const dataFolderMode = 0o750

// Directories within the data folder, unless the settings name others.
const (
	mysqlFolder   = "mysql"
	clusterFolder = "cluster"
)

// findDataFolder makes the data folder's name absolute: a daemon leaves the folder in
// which it was started. A relative name is in the folder that systemd keeps for the
// unit (StateDirectory=), if there is one.
func findDataFolder(c *config.Config) (err error) {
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
	if c.MySQL.Enabled && c.MySQL.DataDir == "" {
		c.MySQL.DataDir = filepath.Join(c.Persist.Folder, mysqlFolder)
	}
	if c.Persist.On() && c.Cluster.Listen != "" && c.Cluster.Dir == "" {
		c.Cluster.Dir = filepath.Join(c.Persist.Folder, clusterFolder)
	}
	if !c.Persist.On() {
		return nil // it is looked at only, see warnUnusedFolder
	}
	return err
}

// checkStateFolder refuses to begin a new data folder beside data that lies in the unit's folder itself, as after a restore
// into that. The node would be empty, and its MySQL without passwords.
func checkStateFolder(c *config.Config, state string) error {
	if used, _ := os.ReadDir(c.Persist.Folder); len(used) > 0 {
		return nil
	}
	entries, _ := os.ReadDir(state) // what cannot be read is not used either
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

// keyspaceFile is in every data folder that was used.
const keyspaceFile = "KEYSPACE"

// warnUnusedFolder tells of a keyspace that lies where this node would have its own,
// if it kept one.
func (n *Node) warnUnusedFolder() {
	p := &n.config.Persist
	if p.On() || n.config.AsMemcached || p.Folder == "" {
		return
	}
	if _, err := os.Stat(filepath.Join(p.Folder, keyspaceFile)); err == nil {
		n.log.Warn("there is a keyspace in the data folder, and it is not used: persist.mode is off", "folder", p.Folder)
	}
}

// giveDataFolder makes the data folder, if it is not there, for the user that the
// process is about to become: who may well make none where root may. What is there
// stays as it is, and what fails is told when the folder is opened.
func giveDataFolder(c *config.Config, uid, gid int) {
	if (c.Persist.On() || c.MySQL.Enabled) && os.Mkdir(c.Persist.Folder, dataFolderMode) == nil {
		os.Lchown(c.Persist.Folder, uid, gid)
	}
}

// persistHint is what an operator can do about an error of opening the data folder.
func persistHint(err error) string {
	switch {
	case errors.Is(err, dio.ErrInUse):
		return " (another node uses it: end that one, or give this one a folder of its own)"
	case persist.IsVersion(err):
		return " (start the version of panda that wrote it, or begin with another folder)"
	case errors.Is(err, persist.ErrMemory):
		return " (raise memory.limit, or allow memory.evictions)"
	case errors.Is(err, syscall.EROFS):
		return " (it is read-only: another folder, or a mount that may be written; of a systemd unit: StateDirectory= or ReadWritePaths=)"
	case errors.Is(err, fs.ErrPermission):
		return " (it must belong to the user that panda runs as, with all that is in it)"
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return " (a start needs a little room on the disk: 1 MB)"
	case errors.Is(err, syscall.ENOTDIR):
		return " (it is no folder)"
	case persist.IsDamage(err):
		return " (persist.salvage = true begins with what is whole; copy the folder before)"
	case errors.Is(err, persist.ErrFolder):
		return " (what is it? A folder that is given to panda must be its own, or empty)"
	}
	return ""
}
