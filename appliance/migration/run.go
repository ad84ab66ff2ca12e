package migration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// Config describes a migration.
type Config struct {
	Source, Target Endpoint
	File           string        // a dump that is loaded in place of Source
	Overwrite      bool          // the target may have keys: those of the same name are replaced
	Replace        bool          // remove all of the target's data when the source's dump arrives
	Port           int           // the target's port, announced to the source; 0: none
	Once           bool          // end once the target has caught up with the source's state after the dump
	Pause          time.Duration // at the end, block the source's writes for this long, so that the target gets all of them; 0: no pause
	Watch          time.Duration // without Pause: how long the source must receive no writes at the end
	KeysPerSecond  int           // the maximum rate for loading the dump; 0: no limit
	Spool          string        // folder for the spool files; "": the system's
	SyncLog        func() error  // returns when the target's log has all its changes on disk; nil: the target has no log
	BeginLoad      func() error  // called before Replace removes the data; may be nil
	EndLoad        func() error  // called when the dump has replaced the data; may be nil
	Note           func(string)  // receives messages for the user
}

// Progress may be read at any time.
type Progress struct {
	Bytes, Total atomic.Int64 // of the dump; Total 0: not known
	Keys         atomic.Int64 // keys that the target has accepted
	Syncing      atomic.Bool  // the dump is being received
	Loading      atomic.Bool  // the dump is replacing the target's data
	Following    atomic.Bool  // the dump is loaded, and commands are being applied
	Linked       atomic.Bool  // the source is connected
	Complete     atomic.Bool  // set at the end: the target has everything except what is counted below
	Offset       atomic.Int64 // the source's replication offset
	Commands     atomic.Int64 // commands applied after the dump
	Behind       atomic.Int64 // bytes of commands that have arrived and are not applied
	HeardMS      atomic.Int64 // when the import last processed a command or the dump
	Refused      atomic.Int64
	First        atomic.Pointer[string]    // the target's first error
	Evicted      atomic.Int64              // keys that the target has evicted meanwhile; set at the end
	Missing      atomic.Int64              // keys that the target lacks, as far as that can be counted; set at the end
	MayBeDeleted atomic.Bool               // set at the end: deletions by the target's own clients would explain Missing
	LostAt       atomic.Pointer[time.Time] // when the source was last disconnected after the dump
	SourceID     atomic.Pointer[string]    // the source's replication ID
	LeftOut      atomic.Int64              // keys that were skipped because their values have a module's type
}

// keyCount returns "1 key" or "n keys".
func keyCount(n int64) string {
	if n == 1 {
		return "1 key"
	}
	return fmt.Sprint(n, " keys")
}

// Run copies the source's data and replicates its changes until ctx ends. The end of ctx is not an error.
func Run(ctx context.Context, c Config, p *Progress) error {
	if c.File != "" {
		return runFile(ctx, c, p)
	}
	s := newSource(&c, p)
	for _, spool := range []**spool{&s.dump, &s.commands} {
		var err error
		if *spool, err = newSpool(c.Spool); err != nil {
			return err
		}
		defer (*spool).close()
	}
	m := newMigration(&c, p)
	var err error
	if m.source = s; c.Replace { // a replica neither expires nor evicts keys by itself
		m.target, err = openTarget(&c.Target, true)
	} else {
		if err = m.prepareImport(ctx); m.claim != nil {
			defer m.claim.Close()
		}
	}
	var l *link
	if err == nil {
		if l, err = s.begin(ctx); err != nil && ctx.Err() != nil {
			err = ctx.Err()
		}
	}
	if err != nil {
		if m.target != nil {
			m.target.finish()
		}
		return err
	}
	p.Syncing.Store(true)
	receiving, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() { // ends when `stop` is called
		defer close(ended)
		s.run(receiving, l, c.Note)
	}()
	err = m.run(ctx, stop)
	stop()
	<-ended
	p.Behind.Store(0)
	if err = m.finishTarget(err); c.Replace {
		return err
	}
	return m.endImport(err)
}

// finishTarget waits for the target's replies, and adds any error from the target to err.
func (m *migration) finishTarget(err error) error {
	if err == nil {
		err = m.lookUpSample()
	}
	if err == nil {
		err = m.ping()
	}
	if finishErr := m.target.finish(); !errors.Is(err, ErrTarget) { // otherwise it is the same error
		err = errors.Join(err, finishErr)
	}
	if lost := m.showRefusals(); err == nil {
		err = lost
	}
	return err
}

// ping keeps an import's idle connection to the target open, and finds out whether it is broken.
func (m *migration) ping() error {
	if m.config.Replace || m.inTransaction {
		return nil
	}
	return m.send("PING", "PING")
}

// noDB means that no database is selected.
const noDB = -1

// migration is a migration in progress.
type migration struct {
	config   *Config
	progress *Progress
	source   *source
	target   sink
	request  []byte
	db       int          // the database that is selected on the target's connection
	checked  map[int]bool // databases that the target is known to have
	// impliedDB is the database of the commands before the first SELECT. It is needed if the source is a replica, which
	// forwards its master's commands from the middle of the stream.
	impliedDB         int
	ackRequests       atomic.Int64 // how many REPLCONF GETACK have been applied
	oldKeys           keySet       // keys that the target had before the import and that the source has not replaced
	hasUnlistedKeys   bool         // the target has refused to list its keys for oldKeys
	hasSwappedOldKeys bool         // a SWAPDB has moved some of oldKeys
	sourceSlots       *string      // nil unless the source of an import is a cluster node that lists its slots
	mayBeClusterNode  bool         // the source of an import is a cluster node, or has not answered INFO
	watch             *targetWatch // nil for a replica
	claim             *link        // see claimSource; may be nil
	sample            sample
	splitter
	switchover
	postponement
}

func (m *migration) run(ctx context.Context, stop func()) error {
	keepDump := context.AfterFunc(ctx, func() { // a partial dump is useless
		if !m.progress.Following.Load() {
			m.source.dump.end(context.Canceled)
			m.source.dump.close()
		}
	})
	defer keepDump()
	if err := m.restore(ctx, keepDump); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return err
	}
	m.progress.HeardMS.Store(m.beganMS)
	m.progress.Offset.Store(m.source.start)
	m.progress.Following.Store(true)
	m.source.dump.close()
	done := make(chan struct{})
	defer close(done)
	missed := make(chan error, 1)
	go func() { // ends no later than when `done` is closed
		select {
		case <-done:
		case err := <-m.wanted(ctx):
			missed <- err
			stop() // commands that have already arrived are still applied
		}
	}()
	if err := m.follow(); err != nil || len(missed) == 0 {
		return err
	}
	return <-missed
}

// restore puts the dump into the target. A replica that has removed its own data loads the whole dump even if ctx ends;
// keepDump reports whether that is still possible.
func (m *migration) restore(ctx context.Context, keepDump func() bool) error {
	p := m.progress
	if !m.config.Replace {
		return m.load(ctx, m.source.dump)
	}
	if err := m.source.dump.whole(); err != nil { // until then, the target may have the only copy of the data
		return fmt.Errorf("the dump did not arrive: %w", err)
	}
	if err := m.checkDump(); err != nil {
		return err
	}
	if !keepDump() {
		return ctx.Err()
	}
	p.Offset.Store(-1)
	p.Loading.Store(true)
	if err := callIfSet(m.config.BeginLoad); err != nil {
		return err
	}
	if err := errors.Join(m.send("FLUSHALL", "FLUSHALL"), m.send("FUNCTION FLUSH", "FUNCTION", "FLUSH")); err != nil {
		return err
	}
	if err := m.load(ctx, m.source.dump); err != nil {
		return err
	}
	return callIfSet(m.config.EndLoad)
}

func callIfSet(f func() error) error {
	if f == nil {
		return nil
	}
	return f()
}

// load sends the functions and keys of a dump to the target.
func (m *migration) load(ctx context.Context, dump io.Reader) error {
	p := m.progress
	r, err := rdb.NewReader(dump, nil)
	if err != nil {
		return err
	}
	if m.source != nil {
		p.Total.Store(m.source.total.Load())
	}
	var payload []byte
	functions, keys, began := 0, 0, time.Now()
	accepted := func(resp.Value) { p.Keys.Add(1) }
	for more := true; more; {
		more = r.Next()
		p.Bytes.Store(r.Read())
		for ; functions < len(r.Functions); functions++ {
			if err := m.send("FUNCTION LOAD", "FUNCTION", "LOAD", "REPLACE", string(r.Functions[functions])); err != nil {
				return err
			}
		}
		if !more {
			break
		}
		if err := m.choose(int(r.DB)); err != nil {
			return err
		}
		name := string(r.Name)
		if payload, err = r.AppendDump(payload[:0]); errors.Is(err, rdb.ErrModule) {
			p.LeftOut.Add(1)
			m.config.Note(fmt.Sprintf("%.100q has a module's value, and is skipped", name))
			continue
		} else if err != nil {
			return err
		}
		words := [9]string{"RESTORE", name, strconv.FormatInt(m.postponeTime([]byte(name), r.ExpiresAtMS, false), 10), "", "REPLACE", "ABSTTL", "IDLETIME", strconv.FormatInt(r.IdleMS/1000, 10)}
		if err := m.sendPayload(words[:8], m.postponePayload([]byte(name), payload), accepted); err != nil {
			return err
		}
		delete(m.oldKeys[m.db], name)
		m.addToSample(name, r.ExpiresAtMS)
		if keys++; m.config.KeysPerSecond > 0 {
			if err := m.pace(ctx, began.Add(time.Duration(keys)*time.Second/time.Duration(m.config.KeysPerSecond))); err != nil {
				return err
			}
		}
	}
	if r.Err() != nil {
		return r.Err()
	}
	if len(r.Modules) > 0 {
		m.config.Note("WARNING: the data that modules keep outside of keys, such as search indexes, is not copied: " + strings.Join(slices.Compact(slices.Sorted(slices.Values(r.Modules))), ", "))
	}
	if db, err := strconv.Atoi(r.Fields["repl-stream-db"]); err == nil {
		m.impliedDB = db
	}
	if err := m.target.settle(); err != nil {
		return err
	}
	return m.showRefusals()
}

// pace flushes the queued requests and waits, if the next key is not due yet.
func (m *migration) pace(ctx context.Context, due time.Time) error {
	if time.Until(due) <= 0 {
		return nil
	}
	err := m.target.flush()
	select {
	case <-time.After(time.Until(due)):
	case <-ctx.Done():
	}
	return err
}

// checkDump refuses a dump that contains a key that the replica cannot hold. It runs before the replica discards its
// own data.
func (m *migration) checkDump() error {
	r, err := rdb.NewReader(m.source.dump.peek(), func(int64) {})
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotHeld, err)
	}
	var payload []byte
	for r.Next() {
		if len(r.Name) > object.MaxKeyLen {
			return fmt.Errorf("%w: key %.100q has %d bytes, and the limit is %d", ErrNotHeld, r.Name, len(r.Name), object.MaxKeyLen)
		}
		if err := m.checkDatabase(int(r.DB)); err != nil {
			return err
		}
		if payload, err = r.AppendDump(payload[:0]); err != nil {
			return fmt.Errorf("%w: key %.100q: %w", ErrNotHeld, r.Name, err)
		}
	}
	if r.Err() != nil {
		return fmt.Errorf("%w: %w", ErrNotHeld, r.Err())
	}
	return nil
}

// checkDatabase makes sure that the target has the given database. After a failed SELECT, keys would be written to the
// wrong database.
func (m *migration) checkDatabase(db int) error {
	if m.checked[db] {
		return nil
	}
	l, err := m.config.Target.dial()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrTarget, err)
	}
	defer l.Close()
	if _, err := l.ask("SELECT", strconv.Itoa(db)); err != nil {
		return fmt.Errorf("%w: the source uses database %d: %w", ErrNotHeld, db, err)
	}
	if l.isClusterNode() { // Valkey's cluster can have more databases, but clusterTarget cannot select them
		return fmt.Errorf("%w: the source uses database %d, and an import into a cluster fills only database 0", ErrNotHeld, db)
	}
	m.checked[db] = true
	return nil
}

func (m *migration) choose(db int) error {
	if db == m.db {
		return nil
	}
	if err := m.checkDatabase(db); err != nil {
		return err
	}
	m.db = db
	return m.send("SELECT", "SELECT", strconv.Itoa(db))
}

func (m *migration) send(about string, words ...string) error {
	m.request = resp.AppendRequest(m.request[:0], words...)
	return m.target.send(about, m.request)
}

// sendPayload sends a command that consists of the given words, with the payload inserted as its fourth word.
func (m *migration) sendPayload(words []string, payload []byte, accepted func(resp.Value)) error {
	if m.postponeErr != nil {
		return m.postponeErr
	}
	w := resp.Writer{Buf: m.request[:0]}
	w.Array(len(words))
	for i, word := range words {
		if i == 3 {
			w.Bulk(payload)
		} else {
			w.BulkString(word)
		}
	}
	m.request = w.Buf
	return m.target.ask(fmt.Sprintf("%.100q", words[1]), m.request, accepted)
}

// follow applies commands until the stream ends.
func (m *migration) follow() error {
	p, s := m.progress, m.source
	in, buf := resp.Request{MaxBulk: 1 << 40}, make([]byte, 0, 1<<20)
	at := 0
	for {
		n, whole, err := in.Parse(buf[at:])
		if err != nil {
			return fmt.Errorf("%w: %w", ErrSource, err)
		}
		at += n
		s.applied.Add(int64(n))
		if whole {
			if err := m.applySplit(in.Args); err != nil {
				return err
			}
			continue
		}
		if err := m.flushCommands(); err != nil {
			return err
		}
		p.Behind.Store(s.commands.came() - s.applied.Load())
		p.Offset.Store(s.start + s.applied.Load())
		if err := m.prune(); err != nil {
			return err
		}
		rest := copy(buf[:cap(buf)], buf[at:])
		if at = 0; rest == cap(buf) {
			buf = append(buf[:rest], make([]byte, rest)...)
		}
		n, err = s.commands.Read(buf[rest:cap(buf)])
		if buf = buf[:rest+n]; n > 0 {
			p.HeardMS.Store(time.Now().UnixMilli())
		}
		if err == io.EOF { // not errors.Is: a connection error may wrap io.EOF
			return nil
		}
		if err == nil && m.watch != nil {
			err = m.watch.checkSometimes()
		}
		if err != nil {
			return err
		}
	}
}

// flushCommands sends the queued commands. If no further commands have arrived, a replica also waits for the replies,
// so that a refusal ends the link now instead of at the master's next command.
func (m *migration) flushCommands() error {
	send := m.target.flush
	if m.config.Replace && m.source.commands.empty() {
		send = m.target.settle
	}
	if err := send(); err != nil {
		return err
	}
	return m.showRefusals()
}

// apply sends one of the source's commands to the target.
func (m *migration) apply(args [][]byte) error {
	if len(args) == 0 {
		return nil
	}
	name := strings.ToUpper(string(args[0]))
	if name == "REPLCONF" { // GETACK: a client of the source waits for this replica
		if err := m.target.settle(); err != nil {
			return err
		}
		if err := m.showRefusals(); err != nil {
			return err
		}
		m.ackRequests.Add(1)
		m.source.acknowledgeSoon()
		m.source.syncSoon()
	}
	switch name {
	case "REPLCONF":
		return nil
	case "PING":
		m.pingOffset.Store(m.source.applied.Load())
		return m.ping()
	case "RESTORE-ASKING": // sent by MIGRATE on a cluster node, to any server
		if m.mayBeClusterNode {
			return ErrResharded
		}
		name = "RESTORE"
	case "XADD", "XTRIM":
		args = withoutExactLimit(args)
	case "FLUSHALL", "FLUSHDB", "SWAPDB":
		if m.watch != nil {
			m.watch.flushes++
		}
	}
	m.noteCommand(name)
	m.sample.forget(name, args)
	m.noteDestinations(name, args)
	m.inTransaction = name == "MULTI" || m.inTransaction && name != "EXEC"
	if err := m.trackDatabase(name, args); err != nil {
		return err
	}
	if err := m.deleteOldKeys(name, args); err != nil {
		return err
	}
	about := name
	if len(args) > 1 && name != "EXEC" {
		about = fmt.Sprintf("%s %.100q", name, args[1])
	}
	if args = m.postponeCommand(name, args); m.postponeErr != nil {
		return m.postponeErr
	}
	w := resp.Writer{Buf: m.request[:0]}
	w.Array(len(args))
	for _, a := range args {
		w.Bulk(a)
	}
	m.request = w.Buf
	m.progress.Commands.Add(1)
	return m.target.send(about, m.request)
}

// trackDatabase makes sure that the target executes a command in the source's database.
func (m *migration) trackDatabase(name string, args [][]byte) error {
	switch db := m.impliedDB; {
	case name == "SELECT":
		m.db, m.impliedDB = number(args, 1), noDB
		return m.checkDatabase(m.db)
	case db != noDB && name != "MULTI":
		m.impliedDB = noDB
		return m.choose(db)
	}
	return nil
}

// showRefusals reports what the target has refused. It returns an error if the target is a replica and has lost data,
// because such a replica must not continue.
func (m *migration) showRefusals() error {
	n, first, lost := m.target.refusals()
	if n == 0 {
		return nil
	}
	m.progress.Refused.Store(n)
	news := m.progress.First.Swap(&first) == nil
	switch {
	case !m.config.Replace:
	case lost != "":
		return fmt.Errorf("%w: %s", ErrNotHeld, lost)
	case news:
		m.config.Note("the data no longer matches the master's: " + first)
	}
	return nil
}
