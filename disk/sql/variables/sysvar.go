package variables

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A sysVar defines a system variable.
type sysVar struct {
	name         string
	flags        varFlags
	kind         kind
	defaultValue string // as SHOW VARIABLES prints it
}

// varFlags give a variable's scope and say whether it can be set.
type varFlags uint8

const (
	hasGlobal       varFlags = 1 << iota
	hasSession               // each connection has its own value
	readOnly                 // cannot be set at run time
	sessionReadOnly          // has a session value, which SET SESSION may not change
	unlisted                 // MySQL 5.5 lacks it, or has it in a plugin: its SHOW VARIABLES omits it
	later                    // MySQL 5.7 has it: SHOW VARIABLES lists it if the server reports a version after 5.5
	newer                    // only the personality of MySQL 8.4 has it
	bothScopes      = hasGlobal | hasSession
)

// null is the default of variables that start as NULL.
const null = "\x00"

// A setting is a variable's value, in the representation that its kind defines.
type setting struct {
	number uint64
	text   string
}

// A kind is the type of a variable: it validates and formats values.
type kind interface {
	// check converts an assigned value to a setting. The result `cut` reports that the value was adjusted to fit.
	check(r *sysVar, v *values.Value) (s setting, cut bool, err error)
	// format returns the value as SHOW VARIABLES prints it.
	format(s setting) string
	// value returns the value of @@name.
	value(s setting) values.Value
}

// aliases maps alternative names to their variables. Both names have a sysVar, because their kinds can differ: a
// character set and its collation share one setting.
var aliases = map[string]string{
	"character_set_connection":   "collation_connection",
	"character_set_database":     "collation_database",
	"character_set_server":       "collation_server",
	"storage_engine":             "default_storage_engine",
	"log":                        "general_log",
	"log_slow_queries":           "slow_query_log",
	"sql_big_tables":             "big_tables",
	"sql_low_priority_updates":   "low_priority_updates",
	"sql_max_join_size":          "max_join_size",
	"max_insert_delayed_threads": "max_delayed_threads",
	"identity":                   "last_insert_id",
	"transaction_isolation":      "tx_isolation",
	"transaction_read_only":      "tx_read_only",
	"panda_reported_version":     "version",

	"binlog_expire_logs_seconds":  "expire_logs_days",
	"super_read_only":             "read_only",
	"init_replica":                "init_slave",
	"log_replica_updates":         "log_slave_updates",
	"replica_compressed_protocol": "slave_compressed_protocol",
	"replica_exec_mode":           "slave_exec_mode",
	"replica_load_tmpdir":         "slave_load_tmpdir",
	"replica_net_timeout":         "slave_net_timeout",
	"replica_parallel_workers":    "slave_parallel_workers",
	"replica_skip_errors":         "slave_skip_errors",
	"replica_transaction_retries": "slave_transaction_retries",
	"replica_type_conversions":    "slave_type_conversions",
	"sql_replica_skip_counter":    "sql_slave_skip_counter",
	"log_slow_replica_statements": "log_slow_slave_statements",
	"replica_allow_batching":      "slave_allow_batching",
	"replica_checkpoint_group":    "slave_checkpoint_group",
	"replica_checkpoint_period":   "slave_checkpoint_period",
	"replica_max_allowed_packet":  "slave_max_allowed_packet",
	"skip_replica_start":          "skip_slave_start",
	"sync_source_info":            "sync_master_info",
}

// An index is a variable's position in sysVars. An alias's setting is stored at the index of its target.
type index int

var (
	indexes         = map[string]index{}
	aliasTargets    = make([]index, len(sysVars))
	defaultSettings = make([]setting, len(sysVars))
)

func init() {
	for i := range sysVars {
		indexes[sysVars[i].name] = index(i)
	}
	for i := range sysVars {
		aliasTargets[i] = index(i)
		if name, ok := aliases[sysVars[i].name]; ok {
			aliasTargets[i] = indexes[name]
		}
		s, err := sysVars[i].parse(sysVars[i].defaultValue)
		if err != nil {
			panic("BUG: " + sysVars[i].name + ": " + err.Error())
		}
		defaultSettings[i] = s
	}
	installHooks()
}

// lookupIndex finds a variable, ignoring case.
func lookupIndex(name string) (index, error) {
	if i, ok := indexes[name]; ok {
		return i, nil
	}
	if i, ok := indexes[strings.ToLower(name)]; ok {
		return i, nil
	}
	return 0, errno.New(errno.UnknownSystemVariable, name)
}

// Exists reports whether there is a variable of that name.
func Exists(name string) bool {
	_, err := lookupIndex(name)
	return err == nil
}

// parse reads a value in the format of SHOW VARIABLES.
func (r *sysVar) parse(printed string) (setting, error) {
	if printed == null {
		return setting{text: null}, nil
	}
	v := values.OfString([]byte(printed))
	switch r.kind.(type) {
	case integerKind, retentionKind:
		n, err := parseUint(printed)
		if err != nil {
			return setting{}, err
		}
		return setting{number: n}, nil
	case signedKind:
		return r.parseOption(printed)
	case secondsKind:
		x, err := parseFloat(printed)
		if err != nil {
			return setting{}, err
		}
		v = values.OfDouble(x)
	case stringKind:
		return setting{text: printed}, nil
	}
	s, _, err := r.kind.check(r, &v)
	return s, err
}

// resolveScope chooses between the session value and the global value. The parameter `read` is false for SET.
func (r *sysVar) resolveScope(scope ast.Scope, read bool) (isGlobal bool, err error) {
	switch {
	case scope == ast.ScopeGlobal && r.flags&hasGlobal == 0 && (read || r.flags&readOnly != 0):
		return true, errno.New(errno.IncorrectGlobalLocalVar, r.name, "SESSION")
	case scope == ast.ScopeGlobal && r.flags&hasGlobal == 0:
		return true, errno.New(errno.LocalVariable, r.name)
	case scope == ast.ScopeGlobal:
		return true, nil
	case r.flags&hasSession != 0:
		return false, nil
	case read && scope == ast.ScopeDefault:
		return true, nil
	case read:
		return true, errno.New(errno.IncorrectGlobalLocalVar, r.name, "GLOBAL")
	}
	return true, nil
}

// checkSettable returns an error if the variable cannot be set in this scope.
func (r *sysVar) checkSettable(isGlobal bool, scope ast.Scope) error {
	switch {
	case r.flags&readOnly != 0:
		return errno.New(errno.IncorrectGlobalLocalVar, r.name, "read only")
	case isGlobal && scope != ast.ScopeGlobal:
		return errno.New(errno.GlobalVariable, r.name)
	}
	return nil
}

// Names returns the names of all system variables.
func Names() []string {
	names := make([]string, len(sysVars))
	for i := range sysVars {
		names[i] = sysVars[i].name
	}
	return names
}
