package slave

import (
	"cmp"
	"errors"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

const (
	heartbeatSecondsMax = 4294967
	settingBytesMax     = 511
)

// Settings are the options of CHANGE MASTER or of UNTIL, by their lower-case names. Each has exactly one value, except
// ignore_server_ids.
type Settings map[string][]values.Value

func (o Settings) text(name string) string {
	if len(o[name]) == 0 {
		return ""
	}
	return string(o[name][0].Bytes())
}

func (o Settings) number(name string) uint64 {
	if len(o[name]) == 0 {
		return 0
	}
	return o[name][0].Uint()
}

func (o Settings) hasAny(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return o[name] != nil })
}

// EvalSettings computes the options of a statement with the callback `eval`.
func EvalSettings(q *ast.Replication, eval func(ast.Expr) (values.Value, error)) (Settings, error) {
	o := Settings{}
	for name, e := range q.Options {
		items := []ast.Expr{e}
		if row, ok := e.(*ast.Row); ok {
			items = row.Items
		}
		o[name] = []values.Value{}
		for _, item := range items {
			v, err := eval(item)
			if err != nil {
				return nil, err
			}
			o[name] = append(o[name], v)
		}
	}
	return o, nil
}

func (s *Slave) defaultHeartbeat() time.Duration {
	return min(time.Duration(s.options.Variables.Number("slave_net_timeout"))*time.Second/2, heartbeatSecondsMax*time.Second)
}

// ChangeMaster executes CHANGE MASTER, and returns its warnings.
func (s *Slave) ChangeMaster(o Settings) (warnings []*errno.Error, err error) {
	s.control.Lock()
	defer s.control.Unlock()
	if s.isSuspended() {
		return nil, errno.New(errno.ServerShutdown)
	}
	if s.Running() != (Threads{}) {
		return nil, errno.New(errno.SlaveMustStop)
	}
	if s.damage != nil {
		return nil, errno.New(errno.MasterInfo)
	}
	master := s.master.Master
	if err := s.applySettings(&master, o); err != nil {
		return nil, err
	}
	if err := s.applyLaterSettings(&master.LaterSettings, o); err != nil {
		return nil, err
	}
	if master.Heartbeat, warnings, err = s.heartbeatOf(o); err != nil {
		return nil, err
	}
	if s.relay == nil {
		if err := s.openRelayLog(nil); err != nil {
			return nil, s.fileError(err)
		}
	}
	at, err := s.movePosition(o)
	if err != nil {
		return nil, err
	}
	received := at.master.LogPosition
	if o.keepsRelayLog() && !o.movesMaster() {
		received = s.master.received
	}
	if at.master.LogPosition != s.applied.master.LogPosition || at.relay != s.applied.relay {
		if err := s.beginSeries(); err != nil {
			return nil, err
		}
	}
	if !o.keepsRelayLog() && !s.options.Replicated {
		if err := s.retirePosition(&master); err != nil {
			return nil, s.fileError(err)
		}
	}
	s.update(func() {
		s.master, s.applied, s.until = masterInfo{master, received}, at, Until{}
		s.heartbeats, s.sql.err = 0, nil
		if at.master.LogPosition == (disk.LogPosition{Offset: firstOffset}) {
			s.applied.master.Offset = 0
		}
	})
	if err := s.checkpoint(); err != nil {
		return nil, s.fileError(err)
	}
	if !master.SSL && o.setsTLS() {
		warnings = append(warnings, &errno.Error{Code: errno.SlaveIgnoredSslParams, Text: "The SSL options have no effect, and the connection is not encrypted, until MASTER_SSL is 1"})
	}
	return warnings, s.share(Threads{})
}

// retirePosition makes master.info the only file with a position, so that one rename changes both the master and the
// position. The relay log must be empty. A position with a group in doubt stays stored and would override the new file, so
// a change of the address removes master.info first.
func (s *Slave) retirePosition(next *Master) error {
	if s.applied.master.Mark == 0 || next.Host == s.master.Host && next.Port == s.master.Port {
		return s.removeInfo(s.options.RelayInfo)
	}
	if err := errors.Join(s.removeInfo(s.options.MasterInfo), s.removeInfo(s.options.RelayInfo)); err != nil {
		return err
	}
	return s.clearPosition()
}

// setsTLS reports whether an option is given that needs MASTER_SSL=1.
func (o Settings) setsTLS() bool {
	return o.number("master_ssl_verify_server_cert") != 0 ||
		o.text("master_ssl_ca")+o.text("master_ssl_capath")+o.text("master_ssl_cert")+o.text("master_ssl_key")+o.text("master_ssl_cipher") != ""
}

func (o Settings) keepsRelayLog() bool { return o.hasAny("relay_log_file", "relay_log_pos") }

func (o Settings) movesMaster() bool {
	return o.hasAny("master_host", "master_port", "master_log_file", "master_log_pos")
}

// movePosition returns the applied position that CHANGE MASTER specifies. It discards the relay log, unless the
// statement names a position in it.
func (s *Slave) movePosition(o Settings) (at progress, err error) {
	switch at.master.LogPosition = s.master.received; {
	case !o.movesMaster():
		at.master = s.applied.master
	case o.hasAny("master_host", "master_port") && !o.hasAny("master_log_pos"):
		at.master.LogPosition = disk.LogPosition{}
	}
	if o.hasAny("master_log_file") {
		at.master.File = o.text("master_log_file")
	}
	at.master.Offset = max(cmp.Or(o.number("master_log_pos"), at.master.Offset), firstOffset)
	if !o.keepsRelayLog() {
		if err := s.discardRelayLog(); err != nil {
			return at, s.fileError(err)
		}
		at.relay = s.applied.relay
		return at, nil
	}
	at.relay.File = path.Base(cmp.Or(o.text("relay_log_file"), s.applied.relay.File))
	at.relay.Offset = max(cmp.Or(o.number("relay_log_pos"), s.applied.relay.Offset), firstOffset)
	if s.relay.checkPosition(at.relay) != nil {
		return at, errno.New(errno.RelayLogInit, "Could not find target log during relay log initialization")
	}
	if at.relay != s.applied.relay && !o.movesMaster() {
		if position, ok := s.relay.masterPosition(at.relay, s.applied); ok { // otherwise the following events correct it, as in MySQL
			at.master = disk.SourcePosition{LogPosition: position}
		}
	}
	if s.relay.files.End().File == "" {
		if err := s.relay.rotate(); err != nil {
			return at, s.fileError(err)
		}
	}
	return at, nil
}

func (s *Slave) applySettings(m *Master, o Settings) error {
	for name, field := range map[string]*string{"master_host": &m.Host, "master_user": &m.User, "master_password": &m.Password, "master_ssl_ca": &m.CA,
		"master_ssl_capath": &m.CAPath, "master_ssl_cert": &m.Cert, "master_ssl_cipher": &m.Cipher, "master_ssl_key": &m.Key,
		"master_public_key_path": &m.PublicKeyPath, "master_log_file": new(string)} {
		if !o.hasAny(name) {
			continue
		}
		// master.info has one setting per line.
		if *field = o.text(name); strings.ContainsAny(*field, "\n\r\x00") || len(*field) > settingBytesMax || name == "master_host" && *field == "" {
			return errno.New(errno.WrongArguments, strings.ToUpper(name))
		}
	}
	for name, field := range map[string]*bool{"master_ssl": &m.SSL, "master_ssl_verify_server_cert": &m.VerifyServerCert,
		"master_auto_position": &m.AutoPosition, "get_master_public_key": &m.GetPublicKey} {
		if o.hasAny(name) {
			*field = o.number(name) != 0
		}
	}
	m.Port, m.ConnectRetry = cmp.Or(o.number("master_port"), m.Port), min(cmp.Or(o.number("master_connect_retry"), m.ConnectRetry), math.MaxInt32)
	if m.Port > math.MaxUint16 {
		return errno.New(errno.WrongArguments, "MASTER_PORT")
	}
	if !o.hasAny("ignore_server_ids") {
		return nil
	}
	m.IgnoreServerIDs = nil
	for _, v := range o["ignore_server_ids"] {
		if s.options.SameServerID && v.Uint() == s.options.Variables.Number("server_id") {
			return errno.New(errno.SlaveIgnoreServerIds, v.Uint())
		}
		m.IgnoreServerIDs = append(m.IgnoreServerIDs, uint32(v.Uint()))
	}
	slices.Sort(m.IgnoreServerIDs)
	m.IgnoreServerIDs = slices.Compact(m.IgnoreServerIDs)
	return nil
}

func (s *Slave) applyLaterSettings(m *LaterSettings, o Settings) error {
	if o.hasAny("master_host", "master_port") {
		m.PinnedUUID = ""
	}
	if o.hasAny("master_retry_count") {
		m.RetryCount = new(o.number("master_retry_count"))
	}
	if o.hasAny("master_delay") {
		if m.DelaySeconds = o.number("master_delay"); m.DelaySeconds > math.MaxInt32 {
			return errno.New(errno.WrongArguments, "SOURCE_DELAY")
		}
	}
	if m.AutoPosition {
		return s.checkAutoPosition(o)
	}
	return nil
}

// retryCount returns how often the receiver tries to connect, or 0 for no limit.
func (s *Slave) retryCount(m *Master) uint64 { return *cmp.Or(m.RetryCount, &s.options.RetryCount) }

func (s *Slave) heartbeatOf(o Settings) (period time.Duration, warnings []*errno.Error, err error) {
	if !o.hasAny("master_heartbeat_period") {
		return s.defaultHeartbeat(), nil, nil
	}
	switch seconds := o["master_heartbeat_period"][0].Double(); {
	case seconds < 0 || seconds > heartbeatSecondsMax:
		return 0, nil, errno.New(errno.SlaveHeartbeatValueOutOfRange, strconv.Itoa(heartbeatSecondsMax))
	case seconds > 0 && seconds < 0.001:
		return 0, []*errno.Error{errno.New(errno.SlaveHeartbeatValueOutOfRangeMin)}, nil
	default:
		if seconds > float64(s.options.Variables.Number("slave_net_timeout")) {
			warnings = append(warnings, errno.New(errno.SlaveHeartbeatValueOutOfRangeMax))
		}
		return time.Duration(math.Round(seconds*1000)) * time.Millisecond, warnings, nil
	}
}
