package variables

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// sqlModeKind is the kind of sql_mode: a set in which some names imply others.
type sqlModeKind struct{}

// modeNames lists the modes in bit order. The fifth bit is unused, and its name is a comma.
var modeNames = []string{
	"REAL_AS_FLOAT", "PIPES_AS_CONCAT", "ANSI_QUOTES", "IGNORE_SPACE", ",", "ONLY_FULL_GROUP_BY",
	"NO_UNSIGNED_SUBTRACTION", "NO_DIR_IN_CREATE", "POSTGRESQL", "ORACLE", "MSSQL", "DB2", "MAXDB",
	"NO_KEY_OPTIONS", "NO_TABLE_OPTIONS", "NO_FIELD_OPTIONS", "MYSQL323", "MYSQL40", "ANSI",
	"NO_AUTO_VALUE_ON_ZERO", "NO_BACKSLASH_ESCAPES", "STRICT_TRANS_TABLES", "STRICT_ALL_TABLES",
	"NO_ZERO_IN_DATE", "NO_ZERO_DATE", "ALLOW_INVALID_DATES", "ERROR_FOR_DIVISION_BY_ZERO",
	"TRADITIONAL", "NO_AUTO_CREATE_USER", "HIGH_NOT_PRECEDENCE", "NO_ENGINE_SUBSTITUTION",
	"PAD_CHAR_TO_FULL_LENGTH",
}

const (
	ansiSyntaxModes = eval.ModePipesAsConcat | eval.ModeAnsiQuotes | eval.ModeIgnoreSpace
	noOptionsModes  = eval.ModeNoKeyOptions | eval.ModeNoTableOptions | eval.ModeNoFieldOptions
	strictModes     = eval.ModeStrictTransTables | eval.ModeStrictAllTables | eval.ModeNoZeroInDate |
		eval.ModeNoZeroDate | eval.ModeErrorForDivisionByZero
)

// combinationModes lists the modes that each combination mode implies.
var combinationModes = []struct{ name, means eval.Mode }{
	{eval.ModeAnsi, eval.ModeRealAsFloat | ansiSyntaxModes},
	{eval.ModeOracle, ansiSyntaxModes | noOptionsModes | eval.ModeNoAutoCreateUser},
	{eval.ModeMSSQL, ansiSyntaxModes | noOptionsModes},
	{eval.ModePostgreSQL, ansiSyntaxModes | noOptionsModes},
	{eval.ModeDB2, ansiSyntaxModes | noOptionsModes},
	{eval.ModeMaxDB, ansiSyntaxModes | noOptionsModes | eval.ModeNoAutoCreateUser},
	{eval.ModeMySQL323, eval.ModeHighNotPrecedence},
	{eval.ModeMySQL40, eval.ModeHighNotPrecedence},
	{eval.ModeTraditional, strictModes | eval.ModeNoAutoCreateUser | eval.ModeNoEngineSubstitution},
}

func (sqlModeKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	bits, err := parseSet(r, v, modeNames)
	for _, group := range combinationModes {
		if eval.Mode(bits)&group.name != 0 {
			bits |= uint64(group.means)
		}
	}
	return setting{number: bits}, false, err
}

func (sqlModeKind) format(s setting) string        { return FormatMode(eval.Mode(s.number)) }
func (k sqlModeKind) value(s setting) values.Value { return values.OfString([]byte(k.format(s))) }

// FormatMode formats a mode as @@sql_mode and SHOW CREATE print it.
func FormatMode(m eval.Mode) string { return formatSet(uint64(m), modeNames) }

// An assignment to optimizer_switch may turn flags off. offFlagsShift is the bit position of those flags in a setting.
// Flags that the assignment does not name keep their value, so the method `merge` applies the assignment to the old
// setting.
const offFlagsShift = 32

func (flagSetKind) merge(old, s setting) setting {
	return setting{number: (old.number&^(s.number>>offFlagsShift) | s.number) & (1<<offFlagsShift - 1)}
}

func (k flagSetKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	return k.checkWithDefaults(r, v, 1<<len(k)-1) // all flags are on by default
}

// checkWithDefaults is like check, but takes the flags that the word "default" turns on.
func (k flagSetKind) checkWithDefaults(r *sysVar, v *values.Value, defaults uint64) (setting, bool, error) {
	every := uint64(1)<<len(k) - 1
	if v.Kind != values.String {
		bits, err := parseSet(r, v, k)
		return setting{number: bits | (every&^bits)<<offFlagsShift}, false, err
	}
	var on, off uint64
	all := false
	for item := range strings.SplitSeq(string(v.Bytes()), ",") {
		if item == "" {
			continue
		}
		if strings.EqualFold(item, "default") && !all {
			all = true
			continue
		}
		name, state, _ := strings.Cut(item, "=")
		i := indexOfName(k, name)
		if i < 0 || (on|off)>>i&1 != 0 {
			return setting{}, false, wrongValue(r, item)
		}
		switch strings.ToLower(state) {
		case "default":
			on, off = on|1<<i&defaults, off|1<<i&^defaults
		case "on":
			on |= 1 << i
		case "off":
			off |= 1 << i
		default:
			return setting{}, false, wrongValue(r, item)
		}
	}
	if all {
		on |= defaults &^ off
		off = every &^ on
	}
	return setting{number: on | off<<offFlagsShift}, false, nil
}

func (k flagSetKind) format(s setting) string {
	var b strings.Builder
	for i, name := range k {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(name)
		if s.number>>i&1 != 0 {
			b.WriteString("=on")
		} else {
			b.WriteString("=off")
		}
	}
	return b.String()
}
func (k flagSetKind) value(s setting) values.Value { return values.OfString([]byte(k.format(s))) }
