package binlog

import (
	"bytes"
	"encoding/binary"
)

// Bits of Query.Flags2.
const (
	OptionAutoIsNull          = 1 << 14
	OptionNotAutocommit       = 1 << 19
	optionExplicitTimestamps  = 1 << 24 // only MariaDB sets it
	OptionNoForeignKeyChecks  = 1 << 26
	OptionRelaxedUniqueChecks = 1 << 27
)

// Codes of the status variables, which hold a statement's context (Q_…_CODE).
const (
	statusFlags2 = iota
	statusSQLMode
	statusCatalogOld
	statusAutoIncrement
	statusCharsets
	statusTimeZone
	statusCatalog
	statusTimeNames
	statusSchemaCollation
	statusUpdatedTables
	statusMasterSize
	statusInvoker
	statusUpdatedSchemas // since 5.6, like the next one
	statusMicroseconds

	statusExplicitTimestamps = 16 // since 5.7
	statusDDLXID             = 17 // since 8.0, like the next three
	statusUTF8MB4Collation   = 18
	statusRequirePrimaryKey  = 19
	statusEncryptsTables     = 20
	statusMariaMicroseconds  = 128
	statusMariaXID           = 129
	statusMariaAlterPhase    = 130
)

// schemasUnlisted is a special database count in statusUpdatedSchemas. It means that no names follow.
const schemasUnlisted = 254

// A Query is a statement with the session state that it depends on.
type Query struct {
	ThreadID  uint32
	ExecTime  uint32 // in seconds
	ErrorCode uint16 // the statement's error code on the master
	Schema    string // the default database
	Text      []byte

	Flags2                                              uint32
	SQLMode                                             uint64
	AutoIncrementStep, AutoIncrementOffset              uint16 // written unless both are at most 1
	ClientCharset, ConnectionCollation, ServerCollation uint16 // collation numbers; 0: unknown
	TimeZone                                            string // empty if the statement did not use the time zone
	TimeNames                                           uint16 // lc_time_names
	SchemaCollation                                     uint16 // 0: the default collation of Schema
	UpdatedTables                                       uint64 // the tables that a multi-table UPDATE changes, by position
	InvokerUser, InvokerHost                            string // CURRENT_USER(), if the statement refers to it
	Microseconds                                        uint32 // fraction of the statement's start time, if the statement can use fractional seconds
	ExplicitTimestamps                                  bool   // explicit_defaults_for_timestamp
	UTF8MB4Collation                                    uint16 // default_collation_for_utf8mb4; 0: the server is older than 8.0
	EncryptsTables                                      bool   // default_table_encryption; Append ignores this
	Newer                                               bool   // the event has a status variable that only MySQL 5.6 and later write; Append ignores this
	UncommittedAlter                                    bool   // MariaDB has begun or rolled back this ALTER TABLE (binlog_alter_two_phase); Append ignores this
	// BeginsGroup makes Append write ExplicitTimestamps even if it has the default of MySQL 8. mysqlbinlog prints a SET for
	// it, which MySQL refuses within a transaction.
	BeginsGroup bool
}

// IsBegin reports whether the statement begins a group of events.
func (q *Query) IsBegin() bool { return string(q.Text) == "BEGIN" }

// IsCommit reports whether the statement ends a group that has no XID event.
func (q *Query) IsCommit() bool { return string(q.Text) == "COMMIT" }

// IsRollback reports whether the statement ends a group that was rolled back, so that only its non-transactional
// changes remain.
func (q *Query) IsRollback() bool { return string(q.Text) == "ROLLBACK" }

// Values of Load.Duplicates.
const (
	LoadError = iota
	LoadIgnore
	LoadReplace
)

// A Load connects a LOAD DATA statement with the blocks of its file. The blocks precede the statement in the log.
type Load struct {
	FileID             uint32
	NameStart, NameEnd uint32 // the part of Query.Text from " [LOCAL] INFILE" up to and including "INTO"
	Duplicates         uint8
}

// AppendQuery appends a statement.
func AppendQuery(dst []byte, h Header, q *Query) []byte { return q.append(dst, h, QueryEvent, Load{}) }

// AppendExecuteLoad appends a LOAD DATA statement.
func AppendExecuteLoad(dst []byte, h Header, q *Query, l Load) []byte {
	return q.append(dst, h, ExecuteLoadEvent, l)
}

func (q *Query) append(dst []byte, h Header, t EventType, l Load) []byte {
	start := len(dst)
	schema := q.Schema[:min(len(q.Schema), 255)]
	dst = append32(append32(appendHeader(dst, h, t), q.ThreadID), q.ExecTime)
	dst = append16(append16(append(dst, byte(len(schema))), q.ErrorCode), 0)
	statusSizeAt := len(dst) - 2
	if t == ExecuteLoadEvent {
		dst = append(append32(append32(append32(dst, l.FileID), l.NameStart), l.NameEnd), l.Duplicates)
	}
	statusAt := len(dst)
	dst = q.appendStatus(dst)
	binary.LittleEndian.PutUint16(dst[statusSizeAt:], uint16(len(dst)-statusAt))
	return endEvent(append(append(append(dst, schema...), 0), q.Text...), start)
}

func (q *Query) appendStatus(dst []byte) []byte {
	dst = append32(append(dst, statusFlags2), q.Flags2)
	dst = append64(append(dst, statusSQLMode), q.SQLMode)
	dst = appendShortString(append(dst, statusCatalog), "std")
	if q.AutoIncrementStep > 1 || q.AutoIncrementOffset > 1 {
		dst = append16(append16(append(dst, statusAutoIncrement), q.AutoIncrementStep), q.AutoIncrementOffset)
	}
	if q.ClientCharset != 0 {
		dst = append16(append16(append16(append(dst, statusCharsets), q.ClientCharset), q.ConnectionCollation), q.ServerCollation)
	}
	if q.TimeZone != "" {
		dst = appendShortString(append(dst, statusTimeZone), q.TimeZone)
	}
	if q.TimeNames != 0 {
		dst = append16(append(dst, statusTimeNames), q.TimeNames)
	}
	if q.SchemaCollation != 0 {
		dst = append16(append(dst, statusSchemaCollation), q.SchemaCollation)
	}
	if q.UpdatedTables != 0 {
		dst = append64(append(dst, statusUpdatedTables), q.UpdatedTables)
	}
	if q.InvokerUser != "" || q.InvokerHost != "" {
		dst = appendShortString(appendShortString(append(dst, statusInvoker), q.InvokerUser), q.InvokerHost)
	}
	if q.Microseconds != 0 {
		dst = appendUint(append(dst, statusMicroseconds), uint64(q.Microseconds), 3)
	}
	if q.ExplicitTimestamps && (q.BeginsGroup || q.UTF8MB4Collation == 0) {
		dst = append(dst, statusExplicitTimestamps, 1)
	} else if !q.ExplicitTimestamps && q.UTF8MB4Collation != 0 {
		dst = append(dst, statusExplicitTimestamps, 0)
	}
	if q.UTF8MB4Collation != 0 {
		dst = append16(append(dst, statusUTF8MB4Collation), q.UTF8MB4Collation)
	}
	return dst
}

// Parse reads a QueryEvent.
func (q *Query) Parse(event []byte) error {
	_, err := q.parse(event, QueryEvent)
	return err
}

// ParseLoad reads an ExecuteLoadEvent.
func (q *Query) ParseLoad(event []byte) (Load, error) { return q.parse(event, ExecuteLoadEvent) }

func (q *Query) parse(event []byte, t EventType) (l Load, err error) {
	d := decodeBody(event)
	*q = Query{Schema: q.Schema, AutoIncrementStep: 1, AutoIncrementOffset: 1}
	q.ThreadID, q.ExecTime = d.uint32(), d.uint32()
	schemaSize := int(d.uint8())
	q.ErrorCode = d.uint16()
	statusSize := int(d.uint16())
	if t == ExecuteLoadEvent {
		l = Load{FileID: d.uint32(), NameStart: d.uint32(), NameEnd: d.uint32(), Duplicates: d.uint8()}
	}
	status := decoder{rest: d.bytes(statusSize)}
	q.parseStatus(&status)
	setString(&q.Schema, d.bytes(schemaSize))
	terminated := d.uint8() == 0
	q.Text = d.rest
	d.bad = d.bad || status.bad || !terminated || l.NameStart > l.NameEnd || int(l.NameEnd) > len(q.Text) || l.Duplicates > LoadReplace
	return l, d.err(t)
}

// parseStatus reads the status variables up to the first unknown one, whose size cannot be known. Newer servers
// write their additional variables last.
func (q *Query) parseStatus(d *decoder) {
	saysTimestamps := false
	for len(d.rest) > 0 {
		switch d.uint8() {
		case statusFlags2:
			q.Flags2 = d.uint32()
			q.ExplicitTimestamps = q.Flags2&optionExplicitTimestamps != 0
			q.Flags2 &^= optionExplicitTimestamps
		case statusSQLMode:
			q.SQLMode = d.uint(8)
		case statusCatalogOld:
			d.bytes(int(d.uint8()) + 1)
		case statusAutoIncrement:
			q.AutoIncrementStep, q.AutoIncrementOffset = d.uint16(), d.uint16()
		case statusCharsets:
			q.ClientCharset, q.ConnectionCollation, q.ServerCollation = d.uint16(), d.uint16(), d.uint16()
		case statusTimeZone:
			q.TimeZone = string(d.prefixed(1))
		case statusCatalog:
			d.prefixed(1)
		case statusTimeNames:
			q.TimeNames = d.uint16()
		case statusSchemaCollation:
			q.SchemaCollation = d.uint16()
		case statusUpdatedTables:
			q.UpdatedTables = d.uint(8)
		case statusMasterSize:
			d.uint32()
		case statusInvoker:
			q.InvokerUser, q.InvokerHost = string(d.prefixed(1)), string(d.prefixed(1))
		case statusUpdatedSchemas:
			q.Newer = true
			for n := d.uint8(); n > 0 && n != schemasUnlisted; n-- {
				d.bytes(bytes.IndexByte(d.rest, 0) + 1)
			}
		case statusExplicitTimestamps:
			q.ExplicitTimestamps, saysTimestamps = d.uint8() != 0, true
		case statusUTF8MB4Collation: // MySQL 8 logs explicit_defaults_for_timestamp, whose default is ON, only where it matters
			q.UTF8MB4Collation, q.ExplicitTimestamps = d.uint16(), q.ExplicitTimestamps || !saysTimestamps
		case statusRequirePrimaryKey:
			d.uint8()
		case statusEncryptsTables:
			q.EncryptsTables = d.uint8() != 0
		case statusMicroseconds, statusMariaMicroseconds:
			q.Microseconds = uint32(d.uint(3) % 1e6)
		case statusMariaXID, statusDDLXID:
			d.bytes(8)
		case statusMariaAlterPhase:
			const start, commit, rollback = 2, 4, 8
			phase := d.uint8()
			if q.UncommittedAlter = phase&(start|rollback) != 0; phase&(commit|rollback) != 0 {
				d.bytes(8) // the sequence number of the event that began the ALTER
			}
		default:
			return
		}
	}
}
