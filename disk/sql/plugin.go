package sql

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/binlog/master"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// PluginLibraries maps each installable plugin to the library that contains it in MySQL. The plugins are built into
// panda, and no library is ever loaded.
var PluginLibraries = map[string]string{variables.SemiSyncMasterPlugin: "semisync_master.so", variables.SemiSyncSlavePlugin: "semisync_slave.so"}

// execPlugin executes INSTALL PLUGIN and UNINSTALL PLUGIN.
func (s *Session) execPlugin(q *ast.Plugin) error {
	name, file, g := variables.OlderSemiSyncName(strings.ToLower(q.Name)), variables.OlderSemiSyncName(q.File), s.server.variables
	library, known := PluginLibraries[name]
	switch {
	case !known:
		return errno.New(errno.NotSupportedYet, ast.PropertiesOf(q).Name)
	case q.Remove && !g.IsInstalled(name):
		return errno.New(errno.SpDoesNotExist, "PLUGIN", q.Name)
	case !q.Remove && g.IsInstalled(name):
		return errno.New(errno.UdfExists, q.Name)
	case !q.Remove && file != library && file+".so" != library:
		return errno.New(errno.CantOpenLibrary, q.File, 2, "this plugin is in "+library)
	}
	statement := "REPLACE INTO mysql.plugin VALUES ('" + name + "', '" + library + "')"
	if q.Remove {
		statement = "DELETE FROM mysql.plugin WHERE name = '" + name + "'"
	}
	write := func() error { return s.server.writeSystemTable("plugin", statement) }
	if err := s.locks.changeCatalog(programsLock, func() error { return s.server.replicateSystemWrites(write) }); err != nil {
		return err
	}
	if g.SetInstalled(name, !q.Remove); q.Remove {
		return g.Configure(name+"_enabled", "OFF")
	}
	return nil
}

// loadPlugins reads mysql.plugin, and adds the status variables of the plugins.
func (s *Server) loadPlugins() error {
	s.master.SemiSync.Warn = func(string) {}
	s.status.AddPluginStatus(s.eachSemiSyncStatus)
	return s.readPlugins()
}

func (s *Server) readPlugins() error {
	return s.readSystemTable("plugin", "SELECT name FROM mysql.plugin", func(row []values.Value) {
		if name := strings.ToLower(string(row[0].Bytes())); PluginLibraries[name] != "" {
			s.variables.SetInstalled(name, true)
		}
	})
}

// Plugins lists the plugins that are in use, for information_schema.
func (s infoSchemaHost) Plugins(each func(name, library string)) {
	for _, name := range []string{variables.SemiSyncMasterPlugin, variables.SemiSyncSlavePlugin} {
		if s.server.variables.IsActive(name) {
			each(name, PluginLibraries[name])
		}
	}
}

// applyMasterVariable applies a changed global variable that concerns the master.
func (s *Server) applyMasterVariable(name string) {
	switch {
	case name == "server_id":
		s.serverIDChanged.Store(true)
	case strings.HasPrefix(name, variables.SemiSyncMasterPlugin):
		s.configureSemiSync()
	}
}

func (s *Server) configureSemiSync() {
	g := s.variables
	s.master.SemiSync.Configure(master.SemiSyncSettings{
		Enabled: g.Number("rpl_semi_sync_master_enabled") != 0, WaitWithoutSlave: g.Number("rpl_semi_sync_master_wait_no_slave") != 0,
		Timeout: time.Duration(min(g.Number("rpl_semi_sync_master_timeout"), math.MaxInt64/uint64(time.Millisecond))) * time.Millisecond,
	})
}

func (s *Server) eachSemiSyncStatus(each func(name, value string)) {
	onOff := map[bool]string{false: "OFF", true: "ON"}
	if s.variables.IsActive(variables.SemiSyncSlavePlugin) {
		defer each("Rpl_semi_sync_slave_status", onOff[s.slave != nil && s.slave.Counters().SemiSync])
	}
	if !s.variables.IsActive(variables.SemiSyncMasterPlugin) {
		return
	}
	st := s.master.SemiSync.Status()
	number := func(name string, n uint64) { each("Rpl_semi_sync_master_"+name, strconv.FormatUint(n, 10)) }
	number("clients", st.Clients)
	number("no_times", st.Fallbacks)
	number("no_tx", st.Unacknowledged)
	each("Rpl_semi_sync_master_status", onOff[st.On])
	number("tx_avg_wait_time", uint64(st.WaitTime.Microseconds())/max(st.Waits, 1))
	number("tx_wait_time", uint64(st.WaitTime.Microseconds()))
	number("tx_waits", st.Waits)
	number("wait_sessions", st.Waiting)
	number("yes_tx", st.Acknowledged)
}
