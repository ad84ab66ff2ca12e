package variables

import (
	"slices"
	"strings"
)

// The values of Session.BinlogFormat.
const (
	FormatMixed = iota
	FormatStatement
	FormatRow
)

var serverIDIndex index

// ServerID returns the global server_id.
func (s *Session) ServerID() uint32 { return uint32(s.global.get(serverIDIndex).number) }

// TimeNamesNumber returns the number by which the binary log names lc_time_names.
func (s *Session) TimeNamesNumber() uint16 { return uint16(max(slices.Index(locales, s.TimeNames), 0)) }

// OverriddenSchemaCollation returns collation_database if SET has changed it from the current database's collation, or
// else 0.
func (s *Session) OverriddenSchemaCollation() uint16 {
	if s.Database == s.schemaCollation || s.schemaCollation == 0 && s.Database == s.Server {
		return 0
	}
	return s.Database
}

// The plugins of semi-synchronous replication. Their code is built in, and installing a plugin makes its variables
// visible.
const (
	SemiSyncMasterPlugin = "rpl_semi_sync_master"
	SemiSyncSlavePlugin  = "rpl_semi_sync_slave"
)

// pluginOf returns the plugin that a variable belongs to, or "".
func pluginOf(name string) string {
	for _, plugin := range [...]string{SemiSyncMasterPlugin, SemiSyncSlavePlugin} {
		if strings.HasPrefix(name, plugin) {
			return plugin
		}
	}
	return ""
}

// SetInstalled shows or hides the variables of a plugin.
func (g *Global) SetInstalled(plugin string, installed bool) { g.installed.Store(plugin, installed) }

// IsInstalled reports whether a plugin is installed.
func (g *Global) IsInstalled(plugin string) bool {
	installed, _ := g.installed.Load(plugin)
	return installed == true
}

// IsActive reports whether a plugin is installed, or has been enabled without being installed.
func (g *Global) IsActive(plugin string) bool {
	return g.IsInstalled(plugin) || g.Number(plugin+"_enabled") != 0
}

// AddPluginStatus adds status variables that SHOW STATUS lists before Rpl_status. It must be called before the server
// accepts clients.
func (st *Status) AddPluginStatus(each func(f func(name, value string))) {
	st.plugins = append(st.plugins, each)
}

// ReplaysLog reports whether the session may be running the output of mysqlbinlog, which announces itself only to MySQL 8.
func (s *Session) ReplaysLog() bool {
	return !s.global.personality.HasNewerVariables() || s.Text("pseudo_slave_mode") == "ON" || s.Text("pseudo_replica_mode") == "ON"
}

var semiSyncTerms = strings.NewReplacer("sync_source", "sync_master", "sync_replica", "sync_slave", "no_replica", "no_slave")

// OlderSemiSyncName translates MySQL 8's name of a plugin, a library or a variable of semi-synchronous replication.
func OlderSemiSyncName(name string) string { return semiSyncTerms.Replace(name) }
