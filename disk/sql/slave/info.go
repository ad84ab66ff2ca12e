package slave

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/internal/textfile"
)

const (
	masterInfoLines = 18
	infoBytesMax    = 1 << 20
	firstOffset     = 4 // of an event in a log file
)

// Master holds the settings of CHANGE MASTER.
type Master struct {
	Host, User, Password string
	Port                 uint64
	ConnectRetry         uint64 // seconds
	Heartbeat            time.Duration
	IgnoreServerIDs      []uint32

	SSL, VerifyServerCert         bool
	CA, CAPath, Cert, Cipher, Key string

	LaterSettings
}

// LaterSettings are those that MySQL 5.5 lacks. If any is set, master.info has one more line, which holds them as JSON.
type LaterSettings struct {
	AutoPosition  bool
	PinnedUUID    string // see pinMaster
	GetPublicKey  bool
	PublicKeyPath string
	DelaySeconds  uint64
	RetryCount    *uint64 // nil: Options.RetryCount
}

// masterInfo is the content of master.info.
type masterInfo struct {
	Master
	received disk.LogPosition
}

func (m *masterInfo) format() string {
	ids := strconv.Itoa(len(m.IgnoreServerIDs))
	for _, id := range m.IgnoreServerIDs {
		ids += " " + strconv.FormatUint(uint64(id), 10)
	}
	flag := map[bool]int{true: 1}
	count, later := masterInfoLines, ""
	if m.LaterSettings != (LaterSettings{}) {
		text, _ := json.Marshal(m.LaterSettings) // cannot fail
		count, later = count+1, string(text)+"\n"
	}
	return formatLines(count, m.received.File, m.received.Offset, m.Host, m.User, m.Password, m.Port, m.ConnectRetry, flag[m.SSL],
		m.CA, m.CAPath, m.Cert, m.Cipher, m.Key, flag[m.VerifyServerCert], fmt.Sprintf("%.3f", m.Heartbeat.Seconds()), "", ids) + later
}

func formatLines(lines ...any) string {
	var b strings.Builder
	for _, line := range lines {
		fmt.Fprintln(&b, line)
	}
	return b.String()
}

// parse reads master.info. Its first line is the number of lines, which is lower in older versions. Any further lines
// are leftovers from an earlier, longer file.
func (m *masterInfo) parse(lines []string) error {
	const oldestLines = 14
	count, err := strconv.Atoi(lines[0])
	if err != nil || count < oldestLines || len(lines) < min(count, masterInfoLines) {
		return errors.New("it is truncated or has an unknown format")
	}
	number := func(text string, bits int) uint64 {
		n, failed := strconv.ParseUint(text, 10, bits)
		err = errors.Join(err, failed)
		return n
	}
	m.received = disk.LogPosition{File: lines[1], Offset: number(lines[2], 64)}
	m.Host, m.User, m.Password, m.Port, m.ConnectRetry = lines[3], lines[4], lines[5], number(lines[6], 32), number(lines[7], 32)
	m.SSL, m.CA, m.CAPath, m.Cert, m.Cipher, m.Key = number(lines[8], 8) != 0, lines[9], lines[10], lines[11], lines[12], lines[13]
	m.VerifyServerCert = count > 14 && number(lines[14], 8) != 0
	if count > 15 {
		period, failed := time.ParseDuration(lines[15] + "s")
		m.Heartbeat, err = period, errors.Join(err, failed)
	}
	if count == masterInfoLines+1 {
		err = errors.Join(err, json.Unmarshal([]byte(lines[min(count, len(lines))-1]), &m.LaterSettings))
	}
	if min(count, len(lines)) > 21 && lines[20]+lines[21] != "" {
		err = errors.Join(err, errors.New("MASTER_SSL_CRL and MASTER_SSL_CRLPATH are not supported"))
	}
	if count > 17 {
		for i, id := range strings.Fields(lines[17]) {
			if i > 0 {
				m.IgnoreServerIDs = append(m.IgnoreServerIDs, uint32(number(id, 32)))
			}
		}
	}
	return err
}

// progress is the content of relay-log.info: the end of the last committed group in both logs.
type progress struct {
	relay  disk.LogPosition
	master disk.SourcePosition
}

func (p *progress) parse(lines []string) error {
	if len(lines) < 4 {
		return errors.New("it is truncated")
	}
	relayOffset, err := strconv.ParseUint(lines[1], 10, 64)
	masterOffset, err2 := strconv.ParseUint(lines[3], 10, 64)
	p.relay = disk.LogPosition{File: path.Base(lines[0]), Offset: relayOffset}
	p.master.LogPosition = disk.LogPosition{File: lines[2], Offset: masterOffset}
	return errors.Join(err, err2)
}

// readInfo returns the lines of a file, or nil if it is missing or empty.
func (s *Slave) readInfo(file string) ([]string, error) {
	folder, err := s.options.Folder(path.Dir(file))
	var f dio.File
	if err == nil {
		f, err = folder.Open(path.Base(file), dio.ReadOnly)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.NewSectionReader(f, 0, infoBytesMax))
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err != nil || len(text) == 0 {
		return nil, err
	}
	return strings.Split(strings.TrimSuffix(strings.ReplaceAll(string(text), "\r\n", "\n"), "\n"), "\n"), nil
}

// writeInfo replaces a file atomically and durably.
func (s *Slave) writeInfo(file, text string) error {
	folder, err := s.options.Folder(path.Dir(file))
	if err != nil {
		return err
	}
	name := path.Base(file)
	f, err := folder.Open(name+".new", dio.Create)
	if err != nil {
		return err
	}
	if err = f.Truncate(0); err == nil {
		_, err = f.WriteAt([]byte(text), 0)
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = folder.Rename(name+".new", name)
	}
	if err != nil {
		folder.Remove(name + ".new")
		return err
	}
	return folder.SyncFolder(".")
}

func (s *Slave) removeInfo(file string) error {
	folder, err := s.options.Folder(path.Dir(file))
	if err == nil {
		err = folder.Remove(path.Base(file))
	}
	if err == nil {
		return folder.SyncFolder(".")
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// saveInfo writes both info files.
func (s *Slave) saveInfo() error {
	s.saving.Lock()
	defer s.saving.Unlock()
	s.mu.Lock()
	master, p := s.master.format(), s.applied
	s.mu.Unlock()
	if err := s.writeInfo(s.options.MasterInfo, master); err != nil {
		return err
	}
	return s.writeInfo(s.options.RelayInfo, formatLines(s.relay.pathOf(p.relay.File), p.relay.Offset, p.master.File, p.master.Offset))
}

// storePosition stores the applied position in InnoDB. A stored position marks the files as unreliable.
func (s *Slave) storePosition() error {
	s.mu.Lock()
	p := s.applied.master
	s.mu.Unlock()
	if p.File == "" {
		p.File = applier.StartOfLog
	}
	return s.options.Commits.Commit(disk.CommitOptions{Source: &p})
}

// checkpoint writes the stopped slave's state to the files, and then clears the stored position. The files cannot
// record that a group is in doubt, so such a position stays stored.
func (s *Slave) checkpoint() error {
	if err := errors.Join(s.options.Commits.Sync(), s.relay.sync()); err != nil {
		return err
	}
	if err := s.saveInfo(); err != nil || s.applied.master.Mark != 0 {
		return err
	}
	return s.clearPosition()
}

// load reads the files at the start of the server. It does nothing if the server is not a slave. `isShared`
// means that master.info comes from a cluster's log, so that any relay log is a leftover of an earlier term.
func (s *Slave) load(isShared bool) error {
	lines, err := s.readInfo(s.options.MasterInfo)
	if err == nil && lines != nil {
		err = s.master.parse(lines)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", s.options.MasterInfo, err)
	}
	if lines == nil {
		return nil
	}
	_, stored, err := s.options.Commits.StoredPositions()
	if err != nil {
		return err
	}
	if lines, err = s.readInfo(s.options.RelayInfo); err == nil && lines != nil {
		lines[0] = strings.Replace(lines[0], `.\`, "./", 1) // written on Windows
		err = s.applied.parse(lines)
	}
	if err != nil && stored.File == "" {
		return fmt.Errorf("%s: %w", s.options.RelayInfo, err)
	}
	if err := s.openRelayLog(lines); err != nil {
		return err
	}
	switch {
	case stored.File != "":
		if s.applied.master = stored; stored.File == applier.StartOfLog {
			s.applied.master.File = ""
		}
		if !s.options.Replicated {
			s.options.Log.Warn("[mysql] the slave did not stop cleanly; it will fetch the relay log again", "file", s.applied.master.File, "position", stored.Offset)
		}
		return s.discardRelayLog()
	case lines == nil && !isShared && s.relay.mayHaveMasterEvents():
		return fmt.Errorf("%s is missing, so it is unknown which events of the relay log were applied; check the option relay-log-info-file", s.options.RelayInfo)
	case lines == nil: // as after a restore without relay-log.info
		s.applied.master.LogPosition = s.master.received
		return s.discardRelayLog()
	case s.options.Variables.Number("relay_log_recovery") != 0:
		return s.discardRelayLog()
	}
	if err := s.relay.checkPosition(s.applied.relay); err != nil {
		s.options.Log.Warn("[mysql] the relay log is incomplete; the slave will fetch it again", "file", s.applied.relay.File, "error", err)
		return s.discardRelayLog()
	}
	if file := s.relay.pathOf(s.applied.relay.File); path.Clean(file) != path.Clean(lines[0]) && !s.relay.matches(s.applied, s.master.received) {
		s.options.Log.Warn("[mysql] the relay log's folder has changed; the slave will fetch the log again", "was", lines[0], "is", file)
		return s.discardRelayLog()
	}
	return s.relay.rotate()
}

// discardRelayLog makes the receiver continue at the applied position, with an empty relay log.
func (s *Slave) discardRelayLog() error {
	if err := s.storePosition(); err != nil {
		return err
	}
	if err := s.relay.reset(); err != nil {
		return err
	}
	s.mu.Lock()
	if s.retrieved = (gtid.Accumulator{}); s.applied.master.Offset != 0 {
		s.master.received = s.applied.master.LogPosition
	} else if s.master.received.File != "" { // the slave began at the master's oldest file, and has applied nothing
		s.master.received = disk.LogPosition{Offset: firstOffset}
	}
	s.applied.relay = disk.LogPosition{File: s.relay.files.End().File, Offset: firstOffset}
	s.mu.Unlock()
	return s.checkpoint()
}
