package recorder

import (
	"bytes"
	"fmt"
	"maps"
	"strings"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// Some variables change what a statement stores, although MySQL's query event has no field for them. If any of them has
// an unusual value, the statement is preceded by a user variable event with a list such as "group_concat_max_len=8192".
// Panda's restores and slaves apply that list. Other readers see only a user variable that the statement does not use.
const settingsVariable = "panda_settings"

// The values to assume for a statement that has no such list.
const (
	usualGroupConcatMaxLen     = 1024
	usualDivPrecisionIncrement = 4
	largestPacket              = 1 << 30 // max_allowed_packet is listed only if a result has exceeded it
)

// StopwordsVariable is the one listed setting that MySQL 5.5 does not have.
const StopwordsVariable = "innodb_ft_enable_stopword"

// unusualSettings returns the value of settingsVariable for a statement that is logged as text.
func (r *Recorder) unusualSettings(t traits, create *ast.CreateTable) (list []byte) {
	limits := &r.variables.Limits
	if t&usesGroupConcat != 0 && limits.GroupConcatMaxLen != usualGroupConcatMaxLen {
		list = fmt.Appendf(list, " group_concat_max_len=%d", limits.GroupConcatMaxLen)
	}
	if t&usesDivision != 0 && limits.DivPrecisionIncrement != usualDivPrecisionIncrement {
		list = fmt.Appendf(list, " div_precision_increment=%d", limits.DivPrecisionIncrement)
	}
	if t&usesWeek != 0 && limits.DefaultWeek != 0 {
		list = fmt.Appendf(list, " default_week_format=%d", limits.DefaultWeek)
	}
	if t&usesPassword != 0 && limits.OldPasswords {
		list = append(list, " old_passwords=ON"...)
	}
	if (t&usesStopwords != 0 || create != nil) && r.variables.Text(StopwordsVariable) == "OFF" {
		list = append(list, " "+StopwordsVariable+"=OFF"...)
	}
	if create != nil && create.Like == nil && create.Options.Engine == "" && !r.server.Replicated && r.variables.Engine != r.server.Engine {
		list = fmt.Appendf(list, " default_storage_engine=%s", r.variables.Engine)
	}
	return list
}

// appendExceededPacket adds max_allowed_packet to a list if a result has exceeded it.
func (r *Recorder) appendExceededPacket(list []byte) []byte {
	if !r.session.ExceededPacket {
		return list
	}
	return fmt.Appendf(list, " max_allowed_packet=%d", r.session.Limits.MaxAllowedPacket)
}

// connectionItem begins a list of its own, which is logged if SET NAMES has run since a statement was parsed. The query
// event then has the collation of the literals, and the list has the name of collation_connection.
const connectionItem = "collation_connection="

// ListedConnection returns the collation_connection of a logged statement, or 0 if it is that of the query event.
func ListedConnection(variables []binlog.UserVar) uint16 {
	for _, v := range variables {
		if name, ok := bytes.CutPrefix(v.Value, []byte(connectionItem)); ok && v.Name == settingsVariable {
			return collation.ByName(string(name))
		}
	}
	return 0
}

func appendSettings(dst []byte, h binlog.Header, list []byte) []byte {
	if len(list) == 0 {
		return dst
	}
	return binlog.AppendUserVar(dst, h, &binlog.UserVar{Name: settingsVariable, Collation: uint32(collation.DefaultOf("latin1")), Value: list[1:]})
}

var usualSettings = map[string]string{"group_concat_max_len": fmt.Sprint(usualGroupConcatMaxLen), "div_precision_increment": fmt.Sprint(usualDivPrecisionIncrement),
	"default_week_format": "0", "old_passwords": "OFF", "sql_auto_is_null": "OFF", "default_storage_engine": "", "max_allowed_packet": fmt.Sprint(largestPacket),
	StopwordsVariable: "ON"}

// LoggedSettings returns the settings under which a statement ran, given its logged user variables. engine is
// Server.Engine.
func LoggedSettings(variables []binlog.UserVar, engine string) map[string]string {
	settings := maps.Clone(usualSettings)
	settings["default_storage_engine"] = engine
	maps.Copy(settings, ListedSettings(variables))
	return settings
}

// ListedSettings returns only the unusual values, or nil if there are none.
func ListedSettings(variables []binlog.UserVar) (settings map[string]string) {
	for _, v := range variables {
		if v.Name != settingsVariable {
			continue
		}
		if settings == nil {
			settings = map[string]string{}
		}
		for item := range strings.FieldsSeq(string(v.Value)) {
			name, value, _ := strings.Cut(item, "=")
			if _, known := usualSettings[name]; known {
				settings[name] = value
			}
		}
	}
	return settings
}
