package slave

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A Field is a column of SHOW SLAVE STATUS with its value: a string, a uint64, or nil for NULL.
type Field struct {
	Name  string
	Value any
}

// Status returns the row of SHOW SLAVE STATUS. The result `configured` is false if the statement returns only its
// columns.
func (s *Slave) Status() (row []Field, configured bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	m, f := &s.master, &s.options.Filter
	yes := map[bool]string{true: "Yes", false: "No"}
	receiving := yes[s.io.stop != nil]
	if s.io.stop != nil && !s.connected {
		receiving = "Connecting"
	}
	condition := "None"
	switch u := s.until; {
	case u.master.File != "":
		condition = "Master"
	case u.relay.File != "":
		condition = "Relay"
	case u.beforeGTIDs != "":
		condition = "SQL_BEFORE_GTIDS"
	case u.afterGTIDs != "":
		condition = "SQL_AFTER_GTIDS"
	}
	var space uint64
	if s.relay != nil {
		space = uint64(max(s.relay.space.Load(), 0))
	}
	var ignored []string
	for _, id := range m.IgnoreServerIDs {
		ignored = append(ignored, strconv.FormatUint(uint64(id), 10))
	}
	ioError, sqlError := cmp.Or(s.io.err, &errno.Error{}), cmp.Or(s.sql.err, &errno.Error{})
	list := func(names []string) string { return strings.Join(names, ",") }
	return []Field{
		{"Slave_IO_State", s.io.state}, {"Master_Host", m.Host}, {"Master_User", m.User}, {"Master_Port", m.Port}, {"Connect_Retry", m.ConnectRetry},
		{"Master_Log_File", m.received.File}, {"Read_Master_Log_Pos", m.received.Offset},
		{"Relay_Log_File", s.applied.relay.File}, {"Relay_Log_Pos", s.applied.relay.Offset}, {"Relay_Master_Log_File", s.applied.master.File},
		{"Slave_IO_Running", receiving}, {"Slave_SQL_Running", yes[s.sql.stop != nil]},
		{"Replicate_Do_DB", list(f.DoSchemas)}, {"Replicate_Ignore_DB", list(f.IgnoreSchemas)},
		{"Replicate_Do_Table", list(f.DoTables)}, {"Replicate_Ignore_Table", list(f.IgnoreTables)},
		{"Replicate_Wild_Do_Table", list(f.WildDoTables)}, {"Replicate_Wild_Ignore_Table", list(f.WildIgnoreTables)},
		{"Last_Errno", uint64(sqlError.Code)}, {"Last_Error", sqlError.Text}, {"Skip_Counter", s.skip},
		{"Exec_Master_Log_Pos", s.applied.master.Offset}, {"Relay_Log_Space", space},
		{"Until_Condition", condition}, {"Until_Log_File", s.until.target().File}, {"Until_Log_Pos", s.until.target().Offset},
		{"Master_SSL_Allowed", yes[m.SSL]}, {"Master_SSL_CA_File", m.CA}, {"Master_SSL_CA_Path", m.CAPath}, {"Master_SSL_Cert", m.Cert},
		{"Master_SSL_Cipher", m.Cipher}, {"Master_SSL_Key", m.Key},
		{"Seconds_Behind_Master", s.lag()}, {"Master_SSL_Verify_Server_Cert", yes[m.VerifyServerCert]},
		{"Last_IO_Errno", uint64(ioError.Code)}, {"Last_IO_Error", ioError.Text}, {"Last_SQL_Errno", uint64(sqlError.Code)}, {"Last_SQL_Error", sqlError.Text},
		{"Replicate_Ignore_Server_Ids", strings.Join(ignored, ", ")}, {"Master_Server_Id", uint64(s.masterID)},
	}, m.Host != ""
}

// LaterStatus returns the columns that MySQL 8.4 adds to Status. The empty ones belong to options that CHANGE MASTER refuses.
func (s *Slave) LaterStatus(executed gtid.Set) []Field {
	s.mu.Lock()
	defer s.mu.Unlock()
	m, flag := &s.master.Master, map[bool]uint64{true: 1}
	var remaining any
	if s.sql.state == stateDelaying {
		remaining = uint64(max(s.delayEnd.Unix()-time.Now().Unix(), 0))
	}
	var rewrites []string
	for _, r := range s.options.Filter.Rewrites {
		rewrites = append(rewrites, "("+r[0]+","+r[1]+")")
	}
	return []Field{
		{"Master_UUID", s.masterUUID}, {"Master_Info_File", s.options.MasterInfo}, {"SQL_Delay", m.DelaySeconds}, {"SQL_Remaining_Delay", remaining},
		{"Slave_SQL_Running_State", s.sql.state}, {"Master_Retry_Count", s.retryCount(m)}, {"Master_Bind", ""},
		{"Last_IO_Error_Timestamp", s.io.errorTime()}, {"Last_SQL_Error_Timestamp", s.sql.errorTime()}, {"Master_SSL_Crl", ""}, {"Master_SSL_Crlpath", ""},
		{"Retrieved_Gtid_Set", s.retrieved.Set().String()}, {"Executed_Gtid_Set", executed.String()}, {"Auto_Position", flag[m.AutoPosition]},
		{"Replicate_Rewrite_DB", strings.Join(rewrites, ",")}, {"Channel_Name", ""}, {"Master_TLS_Version", ""},
		{"Master_public_key_path", m.PublicKeyPath}, {"Get_master_public_key", flag[m.GetPublicKey]}, {"Network_Namespace", ""},
	}
}

func (t *thread) errorTime() string {
	if t.err == nil {
		return ""
	}
	return t.failedAt.Format("060102 15:04:05")
}

// lag returns Seconds_Behind_Master. The caller holds mu.
func (s *Slave) lag() any {
	switch {
	case s.sql.stop == nil || !s.connected:
		return nil
	case s.eventTime == 0:
		return uint64(0)
	}
	return uint64(max(time.Now().Unix()-int64(s.eventTime)-s.clockSkew, 0))
}

// Counters are the slave's status variables.
type Counters struct {
	Running, SemiSync   bool
	Heartbeat           time.Duration
	Heartbeats, Retries uint64
}

// Counters returns the current status variables.
func (s *Slave) Counters() Counters {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Counters{Running: s.connected && s.sql.stop != nil, SemiSync: s.semiSync, Heartbeat: s.master.Heartbeat, Heartbeats: s.heartbeats, Retries: s.retries}
}
