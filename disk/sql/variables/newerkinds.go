package variables

import (
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// newerKinds has the variables that accept other values under the personality of MySQL 8.4.
var newerKinds = map[string]kind{
	"binlog_checksum": enumKind{"NONE", "CRC32"},
	"gtid_mode":       enumKind(gtid.ModeNames),
	"sql_mode":        newerModeKind{},
	"optimizer_switch": flagSetKind(strings.Fields(`index_merge index_merge_union index_merge_sort_union index_merge_intersection
		engine_condition_pushdown index_condition_pushdown mrr mrr_cost_based block_nested_loop batched_key_access materialization
		semijoin loosescan firstmatch duplicateweedout subquery_materialization_cost_based use_index_extensions condition_fanout_filter
		derived_merge use_invisible_indexes skip_scan hash_join subquery_to_derived prefer_ordering_index hypergraph_optimizer
		derived_condition_pushdown hash_set_operations`)),
}

// kindOf returns a variable's kind under the personality.
func (g *Global) kindOf(i index) kind {
	if g.personality.HasNewerVariables() {
		if k := newerKinds[sysVars[i].name]; k != nil {
			return k
		}
	}
	return sysVars[i].kind
}

// checkOptimizerSwitch refuses the flags that would do more than tune the choice of a plan.
func (g *Global) checkOptimizerSwitch(i index, s setting) error {
	flags, _ := g.kindOf(i).(flagSetKind)
	for at, name := range flags {
		if s.number>>at&1 != 0 && (name == "use_invisible_indexes" || name == "hypergraph_optimizer") {
			return errno.New(errno.NotSupportedYet, name+"=on")
		}
	}
	return nil
}

// withKind returns a copy of a definition with another kind.
func (r sysVar) withKind(k kind) *sysVar {
	r.kind = k
	return &r
}

// LegacyModes are the SQL modes that MySQL 8.4 no longer has.
const LegacyModes = noOptionsModes | eval.ModePostgreSQL | eval.ModeOracle | eval.ModeMSSQL | eval.ModeDB2 | eval.ModeMaxDB |
	eval.ModeMySQL323 | eval.ModeMySQL40 | eval.ModeNoAutoCreateUser

// newerModeKind is the kind of sql_mode in MySQL 8.4. A number is taken as it is, because stored programs and binary logs
// record the modes of MySQL 5.5 that way.
type newerModeKind struct{ sqlModeKind }

func (k newerModeKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	bits, err := parseSet(r, v, modeNames)
	switch legacy := eval.Mode(bits) & LegacyModes; {
	case err != nil && strings.Contains(strings.ToUpper(formatValue(v)), "TIME_TRUNCATE_FRACTIONAL"):
		return setting{}, false, errno.New(errno.NotSupportedYet, "sql_mode TIME_TRUNCATE_FRACTIONAL")
	case err != nil || isInteger(v):
		return setting{number: bits}, false, err
	case legacy != 0:
		return setting{}, false, wrongValue(r, FormatMode(legacy&-legacy))
	}
	s, _, err := k.sqlModeKind.check(r, v)
	if s.number &^= uint64(LegacyModes); eval.Mode(bits)&eval.ModeAnsi != 0 {
		s.number |= uint64(eval.ModeOnlyFullGroupBy)
	}
	return s, false, err
}

// A signedKind is an integer that may be negative. It is clamped to its range.
type signedKind struct{ low, high int64 }

func (k signedKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	if !isInteger(v) {
		return setting{}, false, wrongType(r)
	}
	if v.Kind == values.Uint && v.Uint() > uint64(k.high) {
		return setting{number: uint64(k.high)}, true, nil
	}
	n := min(max(v.Int(), k.low), k.high)
	return setting{number: uint64(n)}, n != v.Int(), nil
}

func (signedKind) format(s setting) string      { return strconv.FormatInt(int64(s.number), 10) }
func (signedKind) value(s setting) values.Value { return values.OfInt(int64(s.number)) }

// retentionKind is the kind of binlog_expire_logs_seconds, which shares its setting with expire_logs_days. The setting's
// number has the days. Its text, unless empty, has the exact seconds.
type retentionKind struct{ integerKind }

const secondsPerDay = 24 * 60 * 60

func (k retentionKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	s, cut, err := k.integerKind.check(r, v)
	return setting{number: s.number / secondsPerDay, text: k.integerKind.format(s)}, cut, err
}

func (retentionKind) format(s setting) string      { return strconv.FormatUint(retainedSeconds(s), 10) }
func (retentionKind) value(s setting) values.Value { return values.OfUint(retainedSeconds(s)) }

func retainedSeconds(s setting) uint64 {
	if s.text == "" {
		return s.number * secondsPerDay
	}
	n, _ := parseUint(s.text) // written by check
	return n
}

// BinlogRetention returns how long files of the binary log are kept; 0 means for ever.
func (g *Global) BinlogRetention() time.Duration {
	return time.Duration(retainedSeconds(g.get(indexes["expire_logs_days"]))) * time.Second
}

// superReadOnlyKind is the kind of super_read_only, which shares its setting with read_only. The setting's number is
// read_only, and its text is super_read_only.
type superReadOnlyKind struct{ boolKind }

// merge turns read_only on together with super_read_only, but does not turn it off.
func (k superReadOnlyKind) merge(old, s setting) setting {
	return setting{number: old.number | s.number, text: k.boolKind.format(s)}
}

func (superReadOnlyKind) value(s setting) values.Value { return values.OfBool(s.text == "ON") }
func (superReadOnlyKind) format(s setting) string {
	if s.text == "" {
		return "OFF"
	}
	return s.text
}

// readOnlyKind is the kind of read_only; see superReadOnlyKind.
type readOnlyKind struct{ boolKind }

// merge turns super_read_only off together with read_only, and otherwise keeps it.
func (readOnlyKind) merge(old, s setting) setting {
	if s.number != 0 && s.text == "" {
		s.text = old.text
	}
	return s
}

// isSwitch reports whether a kind's values are ON and OFF.
func isSwitch(k kind) bool {
	switch k.(type) {
	case boolKind, readOnlyKind, superReadOnlyKind:
		return true
	}
	return false
}
