package slave

import (
	"cmp"
	"strconv"
	"strings"
	"time"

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
	if s.until.master.File != "" {
		condition = "Master"
	} else if s.until.relay.File != "" {
		condition = "Relay"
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
