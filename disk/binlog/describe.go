package binlog

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// Describe returns the Info column of SHOW BINLOG EVENTS for an event. It is empty if the event is corrupt.
func Describe(event []byte) string {
	h, err := ParseHeader(event)
	if err != nil {
		return ""
	}
	info, err := describe(h, event)
	if err != nil {
		return ""
	}
	return info
}

func describe(h Header, event []byte) (string, error) {
	switch h.Type {
	case QueryEvent:
		var q Query
		err := q.Parse(event)
		return q.describe(h), err
	case ExecuteLoadEvent:
		var q Query
		l, err := q.ParseLoad(event)
		return fmt.Sprintf("%s ;file_id=%d", q.describe(h), l.FileID), err
	case FormatEvent:
		f, err := ParseFormat(event)
		return fmt.Sprintf("Server ver: %s, Binlog ver: %d", f.ServerVersion, formatVersion), err
	case RotateEvent:
		file, offset, err := ParseRotate(event)
		return fmt.Sprintf("%s;pos=%d", file, offset), err
	case IntVarEvent:
		kind, value, err := ParseIntVar(event)
		if kind == LastInsertID {
			return fmt.Sprintf("LAST_INSERT_ID=%d", value), err
		}
		return fmt.Sprintf("INSERT_ID=%d", value), err
	case RandEvent:
		seed1, seed2, err := ParseRand(event)
		return fmt.Sprintf("rand_seed1=%d,rand_seed2=%d", seed1, seed2), err
	case UserVarEvent:
		v, err := ParseUserVar(event)
		if err != nil {
			return "", err
		}
		return "@" + quoteName(v.Name) + "=" + v.Literal(), nil
	case XIDEvent:
		xid, err := ParseXID(event)
		return fmt.Sprintf("COMMIT /* xid=%d */", xid), err
	case BeginLoadEvent, AppendBlockEvent:
		id, data, err := ParseBlock(event)
		return fmt.Sprintf(";file_id=%d;block_len=%d", id, len(data)), err
	case DeleteFileEvent:
		id, _, err := ParseBlock(event)
		return fmt.Sprintf(";file_id=%d", id), err
	case IncidentEvent:
		message, err := ParseIncident(event)
		return strings.TrimSuffix("#1 (LOST_EVENTS): "+message, ": "), err
	case AnonymousGTIDEvent:
		return "SET @@SESSION.GTID_NEXT= 'ANONYMOUS'", nil
	case GTIDEvent:
		g, err := ParseGTID(event)
		return "SET @@SESSION.GTID_NEXT= '" + g.ID.String() + "'", err
	case PreviousGTIDsEvent:
		s, err := ParsePreviousGTIDs(event)
		return s.String(), err
	case TableMapEvent:
		var m TableMap
		err := m.Parse(event)
		return fmt.Sprintf("table_id: %d (%s.%s)", m.ID, m.Schema, m.Name), err
	}
	if !h.Type.IsRows() {
		return "", nil
	}
	var r Rows
	err := r.Parse(event)
	if r.Flags&RowsStatementEnd != 0 {
		return fmt.Sprintf("table_id: %d flags: STMT_END_F", r.TableID), err
	}
	return fmt.Sprintf("table_id: %d", r.TableID), err
}

func (q *Query) describe(h Header) string {
	if q.Schema == "" || h.Flags&FlagSuppressUse != 0 {
		return string(q.Text)
	}
	return "use " + quoteName(q.Schema) + "; " + string(q.Text)
}

func quoteName(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// Literal returns the value of a parsed variable as SQL.
func (v *UserVar) Literal() string {
	switch {
	case v.Null:
		return "NULL"
	case v.Type == VarReal:
		c := ColumnType{Type: disk.TypeDouble}.Column()
		return string(c.AppendText(nil, v.Value, disk.FormRow))
	case v.Type == VarInt && v.Unsigned:
		return strconv.FormatUint(binary.LittleEndian.Uint64(v.Value), 10)
	case v.Type == VarInt:
		return strconv.FormatInt(int64(binary.LittleEndian.Uint64(v.Value)), 10)
	case v.Type == VarDecimal:
		return string(disk.SizedDecimal(v.Value).AppendText(nil))
	}
	info, ok := collation.Lookup(uint16(v.Collation))
	if !ok {
		return "???"
	}
	if len(v.Value) == 0 {
		return fmt.Sprintf(`_%s "" COLLATE %s`, info.Charset, info.Name)
	}
	return fmt.Sprintf("_%s 0x%X COLLATE %s", info.Charset, v.Value, info.Name)
}
