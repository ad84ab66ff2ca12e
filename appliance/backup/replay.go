package backup

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/internal/durable"
)

// rotationSecondsMax is the longest time between a rotate event and the start of the next file, unless the server
// crashed. A file that starts at any other time belongs to another log.
const rotationSecondsMax = 600

// Replayed describes the part of the binary logs that a restore has applied.
type Replayed struct {
	Transactions int64
	Last         time.Time       // the time of the latest transaction
	Position     mysqld.Position // of the home shard
}

// A shardLog is the part of a shard's binary log that a restore applies.
type shardLog struct {
	dir      string
	files    []string // in order, starting with the file of the position `from`
	from     mysqld.Position
	original bool // dir is the server's own log directory, so the last file is the true end of the log
	archived bool // dir is in an archive

	stop mysqld.Position // no later event is applied; zero: no limit
	time time.Time       // the first event with this time or a later one ends the replay; zero: no limit
	// An archive records commit times, which event timestamps only approximate. The events up to position l.committed
	// were committed before l.time, and those up to l.stop were committed no later than l.seen.
	committed mysqld.Position
	seen      time.Time
	unsampled string // why the events after l.committed may be past the time limit; "" if they are not

	events eventStates // the states of scheduled events at the time limit; only an archive has them
}

// isLate reports whether the event that ends at the given position happened at or after the stop time.
func (l *shardLog) isLate(h *binlog.Header, end mysqld.Position) bool {
	when := time.Unix(int64(h.Timestamp), 0)
	if l.time.IsZero() || !isAfter(end, l.committed) || !isAfter(end, l.from) {
		return false
	}
	return !when.Before(l.time) && (l.seen.IsZero() || !when.After(l.seen))
}

// A logPlayer applies a shardLog to a restored data directory.
type logPlayer struct {
	*restorer
	log        *shardLog
	sealed     bool   // the server writes a file's closing event even after a crash
	digest     string // the digest of the backup's settings; SET GLOBAL may have changed them since the first file began
	replayer   *sql.Replayer
	event      []byte
	format     binlog.Format // of the current file
	serverID   uint32        // of the server that wrote the current file
	current    gtid.ID       // of the current transaction
	executed   gtid.Accumulator
	sums       *logfiles.Verifier // of the current file
	unverified bool               // a file without checksums has been reported

	last    binlog.Header   // the timestamp of the last event that was read
	reached mysqld.Position // the position after that event
	applied mysqld.Position // the position after the last complete transaction
	inUse   bool            // the current file's in-use flag
	next    string          // the file that the last rotate event names
	stopped bool            // the replay has reached its limit
	// passed is set once a file has begun or ended after the stop time. The replay continues to read, because a gap
	// before a restart is only reported after the restart.
	passed  bool
	origin  binlog.Origin // of the first file
	changed bool          // the current file was written with different options, and this has not been reported yet
	unsure  bool          // only event timestamps indicate that the last events were committed before the stop time
}

// replay applies a shard's log. `clustered` means that a cluster wrote the log.
func (r *restorer) replay(s *ShardTables, log *shardLog, clustered bool) error {
	total := -int64(log.from.Offset)
	for _, name := range log.files {
		if info, err := os.Stat(filepath.Join(log.dir, name)); err == nil {
			total += info.Size()
		}
	}
	r.progress.begin("replaying the binary log", total)
	l := &logPlayer{restorer: r, log: log, sealed: s.Settings.Complete, digest: s.Settings.Digest(), applied: log.from, executed: gtid.Accumulate(s.GTIDs)}
	ordered := false
	options := sql.ReplayOptions{Settings: s.Settings, Replica: clustered, HadRows: s.HadRows, Temporary: s.TemporaryTables, Inexact: r.inexact, OrderDependent: func(text []byte) {
		if !ordered {
			r.warn(fmt.Sprintf("statements such as %.200q depend on the order in which rows are read; binlog_format=ROW avoids this risk", text))
		}
		ordered = true
	}, EventStates: log.events}
	err := mysqld.Replay(filepath.Join(r.staging, folderOfShard(s.Shard)), filepath.Join(r.staging, tablesDir), options, func(replayer *sql.Replayer) error {
		l.replayer = replayer
		err := l.playFiles()
		if err == nil && l.unsure && log.unsampled != "" {
			err = r.inexact(log.unsampled)
		}
		if err == nil {
			err = replayer.RestoreEventStates(cmp.Or(log.time, later(l.Replayed.Last, l.eventTime).Add(time.Second)))
		}
		if replayer.Statements() > 0 && !s.Settings.Complete {
			r.warn("the release that wrote this backup did not record its options, so logged statements ran with the default options and this host's time zone. " +
				"If that release computed a wrong result for a statement, the restored data has the corrected result")
		}
		return err
	})
	if s.Shard == topology.HomeShard {
		r.Replayed.Position = l.applied
	}
	if err != nil {
		return err
	}
	return r.storeGTIDs(s, l.executed.Set())
}

// storeGTIDs gives a restored shard its gtid_executed.
func (r *restorer) storeGTIDs(s *ShardTables, executed gtid.Set) error {
	if executed.IsEmpty() {
		return nil
	}
	return durable.WriteFile(filepath.Join(r.staging, folderOfShard(s.Shard), datadir.GTIDFile), binlog.EncodeGTIDs(executed, ""), fileMode)
}

func (l *logPlayer) playFiles() error {
	name, offset := l.log.from.File, l.log.from.Offset
	for {
		path := filepath.Join(l.log.dir, name)
		err := l.openChecksums(name)
		if err == nil {
			err = l.playFile(path, offset)
			l.sums.Close()
		}
		if l.stopped = l.stopped || l.log.stop.File != "" && !isAfter(l.log.stop, l.reached); l.stopped && (err == nil || err == io.ErrUnexpectedEOF) {
			return nil
		}
		isLast := name == l.log.files[len(l.log.files)-1]
		if err == nil || err == io.ErrUnexpectedEOF {
			err = l.checkEnd(err != nil, isLast)
		}
		if err != nil {
			return fmt.Errorf("%s: %w\nthe log can be replayed up to %s", path, err, l.applied)
		}
		if base, number, _ := logNumber(name); l.last.Type != binlog.RotateEvent {
			l.next = fmt.Sprintf("%s.%06d", base, number+1)
		}
		if isLast {
			return l.checkReach()
		}
		if !slices.Contains(l.log.files[slices.Index(l.log.files, name)+1:], l.next) {
			if l.passed {
				return nil
			}
			return l.missing()
		}
		name, offset = l.next, 0
	}
}

func (l *logPlayer) openChecksums(name string) error {
	folder, err := dio.ReadOnlyFolder(l.log.dir)
	if err == nil {
		l.sums, err = logfiles.OpenVerifier(folder, name)
	}
	return err
}

// verify compares the event at a position with the server's checksums, and removes the event's own. An archive has
// its own checksums instead of the server's file of them.
func (l *logPlayer) verify(h *binlog.Header, at mysqld.Position) error {
	err := l.sums.Verify(at.Offset, at.Offset+uint64(h.Size))
	unchecked := !l.log.archived && !l.format.Checksum && isChange(h) && (l.sums.Skipped || at.Offset >= l.sums.End() && !l.sums.HasGrown())
	if unchecked && err == nil {
		err = l.sums.VerifyTail(at.Offset, at.Offset+uint64(h.Size))
	}
	if unchecked && !l.unverified {
		l.unverified = true
		l.warn(fmt.Sprintf("%s is missing or incomplete, so damage to the events in %s may go unnoticed", logfiles.ChecksumPath(at.File), at.File))
	}
	if err == nil && h.Type != binlog.FormatEvent && !l.format.IsIntact(l.event) {
		err = fmt.Errorf("the event at offset %d: %w", at.Offset, logfiles.ErrChecksum)
	}
	l.event = l.format.Trim(l.event)
	binlog.SetSize(l.event)
	if errors.Is(err, logfiles.ErrChecksum) {
		return l.inexact(err.Error())
	}
	return err
}

func (l *logPlayer) missing() error {
	return fmt.Errorf("%s is missing; the log is complete up to %s", filepath.Join(l.log.dir, l.next), l.applied)
}

// checkEnd refuses a file that may lack events. `torn` means that the file ends in the middle of an event.
func (l *logPlayer) checkEnd(torn, isLast bool) error {
	switch {
	case !torn && (l.last.Type == binlog.RotateEvent || l.last.Type == binlog.StopEvent):
		return nil
	case l.inUse && isLast && l.reached.Offset < l.sums.End():
		loss := fmt.Sprintf("%s is cut short at offset %d, although the server had written %d bytes", l.reached.File, l.reached.Offset, l.sums.End())
		if l.log.original {
			return l.inexact(loss)
		}
		l.warn(loss + "; that is normal only for a copy from a running server")
		return nil
	case l.inUse && isLast: // the file of a running or killed server may end anywhere
		return nil
	case l.inUse:
		return fmt.Errorf("the file was copied while the server wrote it, and ends at offset %d although later files follow; copy it again", l.reached.Offset)
	case !l.sealed && !torn && !isLast && !l.replayer.InGroup():
		return nil // checkStart expects a restart
	}
	return fmt.Errorf("the file is cut short at offset %d", l.reached.Offset)
}

// checkStart checks that a file with this format description continues from the last event of the previous file.
func (l *logPlayer) checkStart(h *binlog.Header) error {
	format, err := binlog.ParseFormat(l.event)
	l.format, l.serverID = format, h.ServerID
	switch waited := int64(h.Timestamp) - int64(l.last.Timestamp); {
	case err != nil || l.reached.File == "":
		l.origin = format.Origin
		return err
	case l.last.Type == binlog.RotateEvent && format.Created == 0 && max(waited, -waited) > rotationSecondsMax, l.last.Type == binlog.StopEvent && format.Created == 0:
		return fmt.Errorf("the file does not continue %s: it is another server's, or was written after RESET MASTER", l.reached.File)
	case l.last.Type == binlog.RotateEvent || l.last.Type == binlog.StopEvent:
	case format.Created == 0:
		return fmt.Errorf("the previous file, %s, is cut short at offset %d", l.reached.File, l.reached.Offset)
	default:
		l.warn(l.reached.File + " has no closing event. This happens if the server crashed while running the release that wrote the file, but also if a copy was truncated between two transactions")
	}
	if format.Created != 0 && l.sealed { // a restart rereads the options, and may have undone a SET GLOBAL from before the backup
		l.changed = l.origin.Settings != "" && format.Origin.Settings != "" && format.Origin.Settings != l.digest
	}
	if stopped := time.Unix(int64(l.last.Timestamp), 0); l.last.Type == binlog.StopEvent && !l.log.time.IsZero() && !stopped.Before(l.log.time) {
		return nil
	}
	if format.IsForeign() {
		return l.inexact("MySQL has written this file, and MySQL leaves no marker when it omits changes from the log")
	}
	if format.Origin.Unlogged {
		return l.inexact("changes may be missing before this file: log files were lost, MySQL has used the data, the server has run without its binary log, or its data directory was replaced by an older copy")
	}
	return nil
}

// isIndexed reports whether the log's index lists a file. It looks for the index only in the directory of the log files.
func (l *logPlayer) isIndexed(name string) bool {
	base, _, _ := logNumber(name)
	index, _ := os.ReadFile(filepath.Join(l.log.dir, base+".index"))
	return slices.ContainsFunc(strings.Split(string(index), "\n"), func(path string) bool { return filepath.Base(path) == name })
}

// checkReach is called if the log ends before the stop time or position.
func (l *logPlayer) checkReach() error {
	toEnd, continues := l.log.time.IsZero() && l.log.stop.File == "", l.last.Type == binlog.RotateEvent || l.log.original && l.isIndexed(l.next)
	switch {
	case l.passed:
	case continues && (!toEnd || l.log.original):
		return l.missing()
	case continues:
		l.warn("the server continued with " + l.next + ", which is not in " + l.log.dir)
	case l.log.stop.File != "":
		return fmt.Errorf("the log ends at %s, before %s", l.reached, l.log.stop)
	case !toEnd && !l.log.original:
		return fmt.Errorf("the files in %s end at %s, before the --until time; add the later files, or use --until end",
			l.log.dir, formatTime(time.Unix(int64(l.last.Timestamp), 0)))
	case !toEnd:
		l.warn("the log in " + l.log.dir + " ends before the --until time, so all of it was applied")
	}
	return nil
}

// playFile applies a file's format description, and its events from offset on. It returns io.ErrUnexpectedEOF if the file
// ends within an event.
func (l *logPlayer) playFile(path string, offset uint64) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	in := bufio.NewReaderSize(file, copyBytes)
	if magic, _ := in.Peek(len(binlog.Magic)); string(magic) != binlog.Magic {
		return errors.New("it is not a binary log")
	}
	in.Discard(len(binlog.Magic))
	end := mysqld.Position{File: filepath.Base(path), Offset: uint64(len(binlog.Magic))}
	for first := true; l.ctx.Err() == nil; first = false {
		h, err := readEvent(in, end.Offset, &l.event)
		switch {
		case first && (err != nil || h.Type != binlog.FormatEvent):
			return errors.New("its first event is damaged or cut short")
		case first:
			l.inUse, err = h.Flags&binlog.FlagInUse != 0, l.checkStart(&h)
		case err == io.EOF:
			return nil
		}
		if err == nil {
			err = l.verify(&h, end)
		}
		if err != nil {
			return err
		}
		end.Offset += uint64(h.Size)
		if err := l.play(&h, end); err != nil || l.stopped {
			return err
		}
		if first && offset > end.Offset {
			if _, err := file.Seek(int64(offset), io.SeekStart); err != nil {
				return err
			}
			in.Reset(file)
			end.Offset = offset
		}
		if l.last, l.reached = h, end; end == l.log.stop {
			return nil
		}
	}
	return l.ctx.Err()
}

// readEvent reads the event at an offset into a buffer.
func readEvent(in *bufio.Reader, at uint64, event *[]byte) (h binlog.Header, err error) {
	header, err := in.Peek(binlog.HeaderSize)
	if err == io.EOF && len(header) > 0 {
		return h, io.ErrUnexpectedEOF
	} else if err != nil {
		return h, err
	}
	if h, err = binlog.ParseHeader(header); err != nil || h.End != uint32(at)+h.Size {
		return h, fmt.Errorf("the event at offset %d is damaged", at)
	}
	*event = slices.Grow((*event)[:0], int(h.Size))[:h.Size]
	_, err = io.ReadFull(in, *event)
	return h, err
}

// isChange reports whether an event belongs to a transaction or a statement.
func isChange(h *binlog.Header) bool {
	return !slices.Contains([]binlog.EventType{binlog.FormatEvent, binlog.PreviousGTIDsEvent, binlog.RotateEvent, binlog.StopEvent, binlog.IncidentEvent}, h.Type)
}

// play applies l.event, which ends at the given position, unless the event is past the stop time or position.
func (l *logPlayer) play(h *binlog.Header, end mysqld.Position) (err error) {
	l.progress.Done.Add(int64(h.Size))
	l.eventTime = time.Unix(int64(h.Timestamp), 0)
	changes, late := isChange(h), l.log.isLate(h, end)
	if l.stopped = late && changes; l.stopped {
		return cmp.Or(l.checkLaterFiles(h, end.File), l.checkLaterCommits(h, end))
	}
	if l.stopped = l.log.stop.File != "" && isAfter(end, l.log.stop); l.stopped {
		return nil
	}
	if l.passed = l.passed || late; changes && l.changed {
		l.changed = false
		if err := l.inexact("the server was restarted with another time zone or other options that affect its statements or its log"); err != nil {
			return err
		}
	}
	if changes && isAfter(end, l.log.committed) {
		l.unsure = true
	} else if !late && (h.Type == binlog.StopEvent || h.Type == binlog.RotateEvent) { // these events carry the server's own time
		l.unsure = false
	}
	switch h.Type {
	case binlog.GTIDEvent, binlog.AnonymousGTIDEvent:
		g, err := binlog.ParseGTID(l.event)
		l.current = g.ID
		return err
	case binlog.RotateEvent:
		l.next, _, err = binlog.ParseRotate(l.event)
	case binlog.IncidentEvent:
		l.executed.Add(l.current)
		message, _ := binlog.ParseIncident(l.event) // the message is optional
		return l.inexact("the server has noted a gap in its log: " + message)
	}
	if err == nil {
		err = l.replayer.Apply(l.event)
	}
	if err != nil || l.replayer.InGroup() || !changes {
		return err
	}
	l.applied = end
	l.executed.Add(l.current)
	l.Replayed.Transactions++
	l.Replayed.Last = later(l.Replayed.Last, l.eventTime)
	return nil
}
