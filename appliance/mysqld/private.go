package mysqld

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/appliance/optionfile"
	"github.com/pandabeardb/panda/disk/personality"
)

// IncompleteFile marks a data directory that is being filled with its first accounts and tables. No port serves
// such a directory, because root may have no password yet.
const IncompleteFile = "panda-initializing"

// clientLimits are the variables that would refuse an initialization's statements or connections, or make its commits wait
// for a slave that cannot connect.
var clientLimits = strings.Fields(`read_only super_read_only tx_read_only transaction_read_only max_connections max_user_connections
	max_join_size sql_max_join_size rpl_semi_sync_master_enabled`)

// OpenPrivately is like Open, but serves only the given Unix socket, and runs neither the init file nor events. It
// uses the grant tables even under skip-grant-tables, and ignores the clientLimits.
func (c *Config) OpenPrivately(socket string, log *slog.Logger) (*Server, error) {
	own := c.clone()
	own.NoNetwork, own.Socket, own.socketOptional, own.InitFile, own.root = true, socket, false, "", rootGuard{}
	own.OpenToAll = false
	own.Variables = slices.DeleteFunc(slices.Clone(c.Variables), func(o optionfile.Option) bool { return slices.Contains(clientLimits, o.Name) })
	return open(own, nil, log, func() {})
}

// CheckComplete returns an error if the data directory has an IncompleteFile.
func (c *Config) CheckComplete() error {
	if _, err := os.Lstat(filepath.Join(c.DataDir, IncompleteFile)); err == nil {
		return fmt.Errorf("the initialization of %s is not complete; the container image starts it again, or you can empty the directory", c.DataDir)
	}
	return nil
}

// Personality returns the version of MySQL that the options or the data directory select.
func (c *Config) Personality() personality.Personality { return c.personality }
