package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/durable"
	"github.com/pandabeardb/panda/slab"
)

const (
	// superviseEvery is the supervisor's interval. It limits how long a slot goes unarchived after its owner has
	// changed.
	superviseEvery = 100 * time.Millisecond
	retryPauseMin  = 500 * time.Millisecond
	// finishWaitMax is how long a job may take to write its last journal entry.
	finishWaitMax = 2 * time.Second
	// behindMax is how long a job may make no progress before it counts as failing.
	behindMax  = time.Minute
	pruneEvery = 10 * time.Minute
	// lockWaitMax is how long a node waits for the archive's lock, so that the previous process of an upgrade can exit.
	// After that the node never takes the archive over.
	lockWaitMax = 15 * time.Second
	// scheduledPauseMax bounds the growing pause between attempts at a scheduled copy. Each attempt may fill the disk.
	scheduledPauseMax = 30 * time.Minute
	remindsEvery      = 10 * time.Minute
	// hurriedCopiesMax limits the unscheduled copies within any period of ArchiveOptions.BackupEvery.
	hurriedCopiesMax = 4
)

// ArchiveOptions configure an Archiver.
type ArchiveOptions struct {
	Dir         string
	DataDir     string // holds OwnerFile
	TablesDir   string // also holds an OwnerFile, since the tables may be on another disk; "" if a cluster may replace that directory
	Parts       Parts
	BackupEvery time.Duration
	Keep        time.Duration
}

// ArchiveStatus describes one part of an archive.
type ArchiveStatus struct {
	Part    string
	Through time.Time // the latest time to which the part can be restored; zero if nothing has been archived since startup
	Backup  time.Time // the time of the oldest full copy whose log is still being archived
	Failure string
	Gaps    uint64 // the number of gaps in the log since the start
	Copying bool   // a full copy is being taken, or is due

	DiskFree int64 // in bytes, on the archive's disk; 0 if unknown
	DiskLow  bool
}

// An Archiver keeps an archive of a node or of its whole cluster. It is a client of the node's Service.
type Archiver struct {
	ArchiveOptions
	service      *Service
	dial         Dialer
	lock         *os.File  // the directory's lock; nil until the directory is prepared
	held         time.Time // when the lock was first found to be held by another process
	stop         chan struct{}
	running      sync.WaitGroup
	clock        eraClock
	triedHistory atomic.Bool // a job has asked for the keys' history
	listing      sync.Mutex  // held by List, which reads every journal

	mu    sync.Mutex // guards the parts and their jobs
	parts []*part
}

// A part is the keys or the tables of an archive.
type part struct {
	ArchiveStatus
	run      func(context.Context, *job) error
	jobs     []*job                     // oldest first
	pauses   map[route.NodeID]time.Time // the earliest time at which each node may get a new job
	failure  error                      // the error of the last job that ended, kept until that job is replaced
	failed   time.Time                  // when that job ended
	logged   time.Time                  // when Failure was last logged
	pruned   time.Time
	whole    bool          // all slots are being archived
	backoff  time.Duration // the pause after the last failure of a scheduled copy
	covering []*job        // the jobs that last covered all slots
	hurried  []time.Time   // when the recent copies were taken ahead of the schedule

	// Owned by the supervisor.
	noted reach
	owned bool // the node's data is known to belong to this archive
}

// A job writes one series.
type job struct {
	archiver *Archiver
	part     *part
	node     route.NodeID
	slots    []uint16
	finish   chan struct{} // closed to make the job write its last entry
	cancel   context.CancelFunc
	started  time.Time
	era      era
	follows  reach

	// Guarded by the Archiver's mutex.
	from, through time.Time // the time range of the job's series; zero until it is known
	copied        time.Time // when that range became known; unlike `from`, it has a reading of the monotonic clock
	failure       error     // the error after which the job is retrying
	finishing     bool
	outdated      bool // a new full copy is due, because the job's log lacks changes or the operator asked for one
}

// progress is called by a job after each attempt to extend its series.
func (j *job) progress(from, through time.Time, failure error) {
	j.archiver.mu.Lock()
	defer j.archiver.mu.Unlock()
	if j.from.IsZero() {
		j.copied = time.Now()
	}
	j.from, j.through, j.failure = from, through, failure
}

// noteUnconfirmed is like progress, for an entry that the voters have not confirmed.
func (j *job) noteUnconfirmed() {
	j.archiver.mu.Lock()
	defer j.archiver.mu.Unlock()
	j.failure = errUnconfirmed
}

// hurry requests a new copy ahead of schedule, and reports whether the request was granted.
func (j *job) hurry() bool {
	a, p := j.archiver, j.part
	a.mu.Lock()
	defer a.mu.Unlock()
	p.hurried = slices.DeleteFunc(p.hurried, func(t time.Time) bool { return time.Since(t) >= a.BackupEvery })
	if j.outdated || len(p.hurried) >= hurriedCopiesMax {
		return false
	}
	j.outdated, p.hurried = true, append(p.hurried, time.Now())
	return true
}

// isLive reports whether the job has extended its series since it started.
func (j *job) isLive() bool { return j.through.After(j.started) && !j.through.Before(j.from) }

func (j *job) end() {
	if !j.finishing {
		j.finishing = true
		close(j.finish)
		if !j.isLive() && j.failure != errUnconfirmed {
			j.cancel()
		}
		time.AfterFunc(finishWaitMax, j.cancel)
	}
}

// StartArchiver starts archiving the data of a Service. It reports failures in the Service's log and in Status.
func StartArchiver(s *Service, o ArchiveOptions) *Archiver {
	a := &Archiver{ArchiveOptions: o, service: s, stop: make(chan struct{})}
	a.dial = func() (net.Conn, error) {
		client, server := net.Pipe()
		go s.Serve(server, true) // ends with the client, or with Service.Close
		return client, nil
	}
	add := func(name string, run func(context.Context, *job) error) {
		a.parts = append(a.parts, &part{ArchiveStatus: ArchiveStatus{Part: name}, run: run, pauses: map[route.NodeID]time.Time{}})
	}
	if o.Parts.Keys {
		add(keysPart, a.archiveKeys)
	}
	if o.Parts.Tables {
		add(tablesPart, (&tableArchiver{Archiver: a}).run)
	}
	a.running.Go(a.supervise)
	return a
}

// Close writes the last entries. The Service must still be open. The receiver may be nil.
func (a *Archiver) Close() {
	if a == nil {
		return
	}
	a.mu.Lock()
	close(a.stop)
	for _, p := range a.parts {
		for _, j := range p.jobs {
			j.end()
		}
	}
	a.mu.Unlock()
	ended := make(chan struct{})
	go func() {
		a.running.Wait()
		for _, p := range a.parts {
			if a.lock != nil {
				a.noteReach(p)
			}
		}
		a.lock.Close()
		close(ended)
	}()
	select {
	case <-ended:
	case <-time.After(2 * finishWaitMax): // a hung disk must not keep the node from stopping
	}
}

// Status describes the parts. The receiver may be nil.
func (a *Archiver) Status() (list []ArchiveStatus) {
	if a == nil {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, p := range a.parts {
		s := p.ArchiveStatus
		if s.Failure == "" && !s.Through.IsZero() && time.Since(s.Through) > behindMax {
			s.Failure = "it ends at " + formatTime(s.Through)
		}
		list = append(list, s)
	}
	return list
}

func (a *Archiver) supervise() {
	ticks := time.NewTicker(superviseEvery)
	defer ticks.Stop()
	for {
		unprepared := a.prepare()
		a.noteSpace()
		for _, p := range a.parts {
			err := unprepared
			if err == nil && !p.owned {
				err = a.claimPart(p.Part)
				p.owned = err == nil
			}
			if a.schedule(p, err); err != nil {
				continue
			}
			if a.noteReach(p); time.Since(p.pruned) > min(pruneEvery, a.Keep) {
				p.pruned = time.Now()
				a.running.Go(func() { a.prune(p.Part) })
			}
		}
		select {
		case <-a.stop:
			return
		case <-ticks.C:
		}
	}
}

// prepare creates and locks the directory, unless it is already prepared and still exists.
func (a *Archiver) prepare() error {
	name := filepath.Join(a.Dir, archiveName)
	if a.lock != nil {
		held, _ := a.lock.Stat()
		if now, err := os.Stat(name); err == nil && os.SameFile(held, now) {
			return nil
		}
		a.lock.Close()
		a.lock = nil
	}
	locked := fmt.Errorf("another node is writing to %s; each needs an archive of its own", a.Dir)
	if !a.held.IsZero() && time.Since(a.held) > lockWaitMax {
		return locked
	}
	if err := a.claim(); err != nil {
		return err
	}
	lock, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		a.held = cmp.Or(a.held, time.Now())
		return errors.Join(locked, lock.Close())
	}
	if err := a.checkWriter(true); err != nil {
		return errors.Join(err, lock.Close())
	}
	a.lock, a.held = lock, time.Time{}
	var all []*series
	for _, p := range a.parts { // errors are ignored here, because the jobs report them
		os.Mkdir(filepath.Join(a.Dir, p.Part), dirMode)
		p.owned = false
		p.noted, _ = openReach(a.Dir, p.Part)
		l, _ := listSeries(a.Dir, p.Part)
		for _, dir := range l.unfinished {
			removeUnfinished(dir) // a failure only wastes space
		}
		all = append(all, l.all...)
	}
	a.clock.resume(all)
	return nil
}

// createArchive turns a new or empty directory into an archive.
func createArchive(dir string, text []byte) error {
	if err := durable.MkdirAll(dir, dirMode); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	if entries = slices.DeleteFunc(entries, isLostAndFound); len(entries) > 0 {
		return fmt.Errorf("%s is not an archive and is not empty: it has %s", dir, entries[0].Name())
	} else if err != nil {
		return err
	}
	for _, part := range []string{keysPart, tablesPart} {
		err = cmp.Or(err, os.Mkdir(filepath.Join(dir, part), dirMode), durable.WriteFile(filepath.Join(dir, part, offName), nil, fileMode))
	}
	if err == nil {
		err = durable.WriteFile(filepath.Join(dir, archiveName), text, fileMode)
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(filepath.Join(dir, keysPart)), os.RemoveAll(filepath.Join(dir, tablesPart)))
	}
	return nil
}

// owners returns the node that has each slot of a part.
func (a *Archiver) owners(p *part) []route.NodeID {
	owners := make([]route.NodeID, slotsOf(p.Part))
	if t := a.service.table(); t != nil && len(owners) == slab.Slots {
		for slot := range owners {
			owners[slot] = t.Owner(uint16(slot))
		}
	}
	return owners
}

// A coverage describes how the jobs of a part cover its slots.
type coverage struct {
	live            []bool                // indexed by slot: the slot's changes are being archived
	planned         []bool                // indexed by slot: the slot has a recent enough full copy, or one is being taken
	copying         map[route.NodeID]bool // the nodes that are making a full copy; each makes one at a time
	through, backup time.Time             // the earliest job.through and job.from among the live jobs
	newest, latest  time.Time             // the latest start of a live job, and the latest start of a live job's series
	failure         error
	jobs            []*job // the live ones
	outdated        bool   // a live job awaits its successor ahead of the schedule
	handsOver       bool   // a replaced job is still closing the gap to its successor
}

// survey ends the jobs that are no longer needed, and describes the others. The mutex is held.
func (a *Archiver) survey(p *part, owners []route.NodeID, now time.Time) *coverage {
	c := &coverage{live: make([]bool, len(owners)), planned: make([]bool, len(owners)), copying: map[route.NodeID]bool{}, through: now, backup: now}
	for _, j := range slices.Backward(p.jobs) {
		needed, replaced, isLive := false, true, j.isLive()
		young := j.from.IsZero() || now.Sub(j.from) < a.BackupEvery && !j.outdated
		for _, slot := range j.slots {
			replaced = replaced && c.live[slot]
			if owners[slot] == j.node && !c.live[slot] && !j.finishing {
				needed, c.live[slot], c.planned[slot] = true, isLive, c.planned[slot] || young
			}
		}
		switch {
		case replaced && j.through.Before(c.latest) && now.Sub(j.through) < behindMax: // the job has not yet reached the start of its successor
			c.handsOver = true
			continue
		case !needed:
			if isLive && !replaced && !j.finishing {
				a.noteGap(p, j.through, errors.New("its slots have another owner"))
			}
			j.end()
			continue
		case isLive:
			c.jobs, c.outdated = append(c.jobs, j), c.outdated || j.outdated
			if c.through, c.backup = earlier(c.through, j.through), earlier(c.backup, j.from); c.newest.IsZero() {
				c.newest = j.started
			}
			if j.from.After(c.latest) {
				c.latest = j.from
			}
		}
		c.copying[j.node], c.failure = c.copying[j.node] || j.from.IsZero(), cmp.Or(c.failure, j.failure)
	}
	return c
}

func (a *Archiver) noteGap(p *part, after time.Time, cause error) {
	p.Gaps++
	a.service.Log.Warn("[archive] a log has a gap, so a new full copy is being taken; times within the gap cannot be restored",
		"part", p.Part, "after", formatTime(after), "cause", cause)
}

// schedule starts jobs for the slots that have none or are due for a new copy.
func (a *Archiver) schedule(p *part, unprepared error) {
	owners, now := a.owners(p), time.Now()
	a.mu.Lock()
	defer a.mu.Unlock()
	if isClosed(a.stop) {
		return
	}
	c, wanted := a.survey(p, owners, now), map[route.NodeID][]uint16{}
	for slot, node := range owners {
		if !c.planned[slot] && !c.copying[node] && unprepared == nil && now.After(p.pauses[node]) {
			wanted[node] = append(wanted[node], uint16(slot))
		}
	}
	for node, slots := range wanted {
		a.start(p, node, slots)
	}
	whole := !slices.Contains(c.live, false)
	p.whole, p.Copying = whole, !whole || c.outdated || c.handsOver || now.Sub(c.backup) >= a.BackupEvery
	if whole {
		p.Through, p.Backup, p.covering = c.through, c.backup, c.jobs
	}
	if whole && (c.newest.After(p.failed) || !p.Copying) {
		p.failure, p.backoff = nil, 0
	}
	a.report(p, cmp.Or(unprepared, c.failure, p.failure))
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// report logs when a part begins to fail, periodically while it fails, and when it recovers.
func (a *Archiver) report(p *part, failure error) {
	switch log := a.service.Log; {
	case failure == nil && p.Failure != "":
		log.Info("[archive] archiving works again", "part", p.Part)
		p.Failure = ""
	case failure == nil:
	case p.Failure == "" || time.Since(p.logged) > remindsEvery:
		log.Error("[archive] archiving failed and will be retried", "part", p.Part, "error", failure)
		p.logged = time.Now()
		fallthrough
	default:
		p.Failure = failure.Error()
	}
}

func (a *Archiver) start(p *part, node route.NodeID, slots []uint16) {
	ctx, cancel := context.WithCancel(context.Background())
	j := &job{archiver: a, part: p, era: a.clock.now(), follows: p.noted, node: node, slots: slots, finish: make(chan struct{}), cancel: cancel, started: time.Now()}
	p.jobs = append(p.jobs, j)
	a.running.Go(func() {
		defer cancel()
		err := p.run(ctx, j)
		a.mu.Lock()
		defer a.mu.Unlock()
		p.jobs = slices.DeleteFunc(p.jobs, func(other *job) bool { return other == j })
		if j.finishing {
			return
		}
		copied := time.Now()
		if !j.from.IsZero() {
			copied = j.copied
			a.noteGap(p, j.through, err)
		}
		p.failure, p.failed = err, time.Now()
		pause := retryPauseMin
		if p.whole && j.from.IsZero() {
			p.backoff = min(max(4*p.backoff, retryPauseMin), scheduledPauseMax)
			pause = p.backoff
		}
		p.pauses[node] = p.failed.Add(max(copied.Sub(j.started), pause)) // copies take at most half of the time
	})
}

// newSeriesDir returns the path for a new series.
func (a *Archiver) newSeriesDir(part string, node route.NodeID) string {
	name := time.Now().UTC().Format(seriesNameLayout)
	if node != 0 {
		name += fmt.Sprint("-node", node)
	}
	return filepath.Join(a.Dir, part, name)
}

// prune removes a part's expired series.
func (a *Archiver) prune(part string) {
	l, err := listSeries(a.Dir, part)
	for _, s := range l.expired(part, time.Now(), a.Keep, int(a.Keep/a.BackupEvery)+1) {
		if failed := s.remove(); !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, failed)
		}
	}
	if err = errors.Join(err, l.damage); err != nil {
		a.service.Log.Warn("[archive] some old files cannot be read or removed", "error", err)
	}
}
