package inventory

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
)

const (
	// lease is how long a line of the stored inventory lets the server write a file. A lease is renewed when half of
	// that time is left.
	lease = 500 * time.Millisecond
	// settleAfter is how long a file must be idle before it is synced. Its next change then waits for a sync of the inventory.
	settleAfter = 5 * time.Second
	// unsyncedMax is how long the kernel may take to store a file's modification time without an explicit sync.
	unsyncedMax = time.Minute

	checkEvery     = time.Second
	checkCostShare = 200 // limits the periodic check to 0.5% of a core
	// checkPauseMax keeps one stalled check from postponing the next by hours.
	checkPauseMax = time.Minute
)

// A Log is the server's binary log.
type Log interface {
	// NoteUnloggedChange durably records why the log may lack a change.
	NoteUnloggedChange(reason string)
	// SyncBinaryLog may also be called after the log was closed.
	SyncBinaryLog() error
}

// An Inventory tracks the table files of one data directory. It is safe for concurrent use. Resume, Check, Own, Report
// and Close do nothing on a nil Inventory.
type Inventory struct {
	root   string
	disk   dio.FS
	boot   uint32
	failed func(error)

	active     atomic.Bool
	stop, done chan struct{} // channels of the goroutine that runs Inventory.watch
	store      store
	firstSave  sync.Once // see beginStoreOnce

	mu         sync.Mutex
	folders    map[string]map[string]*entry // by folder and by whole name; the folder "." has the databases
	writable   map[*tableFile]struct{}
	statements int      // see CountStatements
	held       []*entry // see hold
	log        Log
	unreported string // the first reason that was found while there was no log
}

// A state says what a crash may have done to an entry's file.
type state byte

const (
	settled   state = '=' // the fingerprint is durable, so a crash has no effect
	recent    state = '~' // the server has changed the file lately, and may write it until its lease ends
	relinking state = '?' // the server is creating, renaming or removing the file, so a crash may leave it in any state
)

// An entry is a file, or a database's folder, as the server last knew it.
type entry struct {
	name string
	fingerprint
	state      state
	leaseNS    int64
	isLeaseNew bool // the stored line still has the fingerprint from before the write; an older copy of the file would match it
	isHeld     bool // it is in Inventory.held
	changed    time.Time
	changing   int // the number of the server's operations in progress, plus one if isHeld is set
}

// New returns an inactive Inventory of the directory at the path `root`, whose file system is `disk`. `boot` is dio.Boot.
// The callback `failed`, unless nil, is called when the disk cannot sync a table's file.
func New(root string, disk dio.FS, boot uint32, failed func(error)) *Inventory {
	return &Inventory{root: root, disk: disk, boot: boot, failed: failed, store: store{disk: disk, head: head{boot: boot, isRunning: true}},
		folders: map[string]map[string]*entry{}, writable: map[*tableFile]struct{}{}}
}

// IsActive reports whether the directory has been backed up.
func (v *Inventory) IsActive() bool { return v != nil && v.active.Load() }

// Start activates the inventory with the files as they are. It does nothing if the inventory is already active.
func (v *Inventory) Start() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.active.Load() {
		v.acceptAll()
		v.activate()
	}
	if v.store.isComplete() {
		return nil
	}
	return v.save(nil)
}

func (v *Inventory) activate() {
	v.stop, v.done = make(chan struct{}), make(chan struct{})
	v.active.Store(true)
	go v.watch()
}

// acceptAll takes the fingerprints of all files. v.mu is held.
func (v *Inventory) acceptAll() {
	for _, name := range v.listAll(isTableFile) {
		if now, ok := v.stat(name); ok && now != missing {
			e := v.entry(name)
			if e.fingerprint = now; time.Since(time.Unix(0, now.timeNS)) < unsyncedMax {
				e.state, e.changed = recent, time.Now()
			}
		}
	}
}

// Report sets the log that is notified of unlogged changes, and passes it any pending reason. An operation that has
// detected a change waits for the log. If the log is nil, reasons stay pending until the next log is set, even across a
// restart.
func (v *Inventory) Report(to Log) {
	if v == nil {
		return
	}
	if to != nil {
		v.beginStoreOnce() // invariant 3
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.log = to; to != nil && v.unreported != "" {
		v.notice(v.unreported)
		v.unreported = ""
		_ = v.save(nil) // invariant 2
	}
}

// Notice reports a reason why the binary log lacks a change.
func (v *Inventory) Notice(reason string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.beginStore()
	v.notice(reason)
}

// notice reports a reason, or keeps it pending. v.mu is held.
func (v *Inventory) notice(reason string) {
	if v.log != nil {
		v.log.NoteUnloggedChange(reason)
	} else if v.unreported == "" {
		v.unreported = reason
		v.store.append(appendReason(nil, reason), true)
	}
}

// noticeFile calls v.notice for a file that differs from its fingerprint. It ignores a file without a table, such as one
// from SELECT … INTO OUTFILE.
func (v *Inventory) noticeFile(name string, before, now fingerprint) {
	if definition := definitionOf(name); definition != name {
		if f, ok := v.stat(definition); ok && f == missing {
			return
		}
	}
	verb := "changed"
	if before == missing {
		verb = "added"
	} else if now == missing {
		verb = "removed"
	}
	v.notice("another program has " + verb + " " + name + " in the data directory")
}

// entry returns the entry for a name, and creates the entry if necessary. v.mu is held.
func (v *Inventory) entry(name string) *entry {
	folder := path.Dir(name)
	e := v.folders[folder][name]
	if e == nil {
		if v.folders[folder] == nil {
			v.folders[folder] = map[string]*entry{}
		}
		e = &entry{name: name, fingerprint: missing, state: settled}
		v.folders[folder][name] = e
	}
	return e
}

// forgetIfMissing removes an entry that only records that its file is missing. v.mu is held.
func (v *Inventory) forgetIfMissing(e *entry) {
	if folder := path.Dir(e.name); e.fingerprint == missing && e.state == settled && e.changing == 0 {
		if delete(v.folders[folder], e.name); len(v.folders[folder]) == 0 {
			delete(v.folders, folder)
		}
	}
}

// verify compares a file with its entry, unless the server is changing the file. v.mu is held.
func (v *Inventory) verify(e *entry) {
	if e.changing > 0 {
		return
	}
	if now, ok := v.stat(e.name); ok && now != e.fingerprint {
		v.noticeFile(e.name, e.fingerprint, now)
		e.fingerprint, e.state = now, recent // no sync is needed: losing the new line would only repeat the report
		v.record(e, recent, 0)
	}
}

// verifyName is like v.verify, for a name that may have no entry. v.mu is held.
func (v *Inventory) verifyName(name string) {
	e := v.entry(name)
	v.verify(e)
	v.forgetIfMissing(e)
}

// verifyFolder compares a folder's entries with a listing, which may be out of date.
func (v *Inventory) verifyFolder(folder string, listing []fs.FileInfo) {
	v.mu.Lock()
	defer v.mu.Unlock()
	listed := map[string]bool{}
	for _, info := range listing {
		name := path.Join(folder, info.Name())
		if !isTableFile(name) && !isDatabase(name, info) {
			continue
		}
		if e := v.folders[folder][name]; e == nil || e.fingerprint != (fingerprint{info.Size(), info.ModTime().UnixNano()}) {
			v.verifyName(name)
		}
		listed[name] = true
	}
	for name, e := range v.folders[folder] {
		if !listed[name] && e.fingerprint != missing {
			v.verify(e)
		}
	}
}

// Check compares all files with the inventory.
func (v *Inventory) Check() {
	if !v.IsActive() {
		return
	}
	v.checkFolder(".")
	v.mu.Lock()
	folders := slices.AppendSeq(slices.Collect(maps.Keys(v.folders["."])), maps.Keys(v.folders)) // includes empty and removed folders
	v.mu.Unlock()
	slices.Sort(folders)
	for _, folder := range slices.Compact(folders) {
		v.checkFolder(folder)
	}
}

func (v *Inventory) checkFolder(folder string) {
	listing, _ := v.disk.List(folder) // after an error, each known file is looked up by its name
	v.verifyFolder(folder, listing)
}

// record stores an entry in a new state. v.mu is held.
func (v *Inventory) record(e *entry, to state, leaseNS int64) {
	v.beginStore()
	wasSettled := e.state == settled
	e.state, e.leaseNS, e.changed = to, leaseNS, time.Now()
	v.store.append(appendEntry(nil, e), wasSettled)
}

// begin is called before the server changes a file's contents, or its name. The caller must call v.end afterwards. v.mu is
// held.
func (v *Inventory) begin(e *entry, relinks bool) {
	if v.active.Load() {
		if v.verify(e); relinks {
			v.record(e, relinking, 0)
		} else if e.state == settled { // sync before taking the lease, which could expire during the sync
			v.record(e, recent, 0)
		}
		if now := time.Now().UnixNano(); !relinks && needsRenewal(e.leaseNS, now) {
			v.record(e, recent, now+int64(lease))
			e.isLeaseNew = true
		}
	}
	e.changing++
}

// needsRenewal reports whether a lease ends too soon, or was given before the clock was set back.
func needsRenewal(leaseNS, nowNS int64) bool {
	left := time.Duration(leaseNS - nowNS)
	return left < lease/2 || left > 2*lease
}

// end takes the fingerprint of a file once the server has finished all the changes that it was making to the file. v.mu is
// held.
func (v *Inventory) end(e *entry) {
	if e.changing--; e.changing == 0 && v.active.Load() {
		before := e.timeNS
		if now, ok := v.stat(e.name); ok {
			e.fingerprint = now
		}
		if e.state != recent || e.isLeaseNew || e.timeNS > e.leaseNS || e.timeNS < before {
			v.record(e, recent, e.leaseNS)
			e.isLeaseNew = false
		}
	}
}

// hold keeps the current write marked as in progress until releaseHeld is called, provided that a statement is running.
// The statement's further writes then need no fingerprints. v.mu is held.
func (v *Inventory) hold(e *entry) {
	if v.statements > 0 && !e.isHeld && v.active.Load() {
		e.isHeld, v.held = true, append(v.held, e)
		e.changing++
	}
}

// releaseHeld is called when any statement ends, when any file is closed, and every second. v.mu is held.
func (v *Inventory) releaseHeld() {
	for _, e := range v.held {
		e.isHeld = false
		v.end(e)
	}
	v.held = v.held[:0]
}

// Own lets the caller change a file directly, bypassing the inventory's file system, until the caller calls the returned
// function.
func (v *Inventory) Own(name string) (done func()) {
	if v == nil {
		return func() {}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	e := v.entry(name)
	v.begin(e, true)
	return func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.end(e)
		v.forgetIfMissing(e)
	}
}

// CountStatements adds n to the number of statements that may have changed a table irreversibly, and are not yet logged.
func (v *Inventory) CountStatements(n int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.statements += n; n < 0 {
		v.releaseHeld()
	}
	v.store.setWriting(v.statements > 0)
}

// watch checks and settles the files until the inventory is closed.
func (v *Inventory) watch() {
	defer close(v.done)
	for nextCheck := time.Now(); ; {
		select {
		case <-v.stop:
			return
		case <-time.After(checkEvery):
		}
		if began := time.Now(); began.After(nextCheck) {
			v.Check()
			nextCheck = began.Add(min(checkCostShare*time.Since(began), checkPauseMax))
		}
		v.settle(settleAfter)
		v.mu.Lock()
		v.releaseHeld()
		if v.store.isBegun.Load() && (!v.store.isComplete() || v.store.isBloated()) {
			_ = v.save(nil) // invariant 2
		}
		v.mu.Unlock()
	}
}

// settle syncs the changed files that have been idle for some time, and the log that has their changes.
func (v *Inventory) settle(idle time.Duration) {
	due := map[*entry]entry{}
	v.mu.Lock()
	for _, entries := range v.folders {
		for _, e := range entries {
			if e.state != settled && e.changing == 0 && time.Since(e.changed) >= idle {
				due[e] = *e
			}
		}
	}
	log := v.log
	v.mu.Unlock()
	if len(due) == 0 || log != nil && log.SyncBinaryLog() != nil {
		return
	}
	synced := map[string]bool{}
	for _, e := range due {
		for _, name := range []string{e.name, path.Dir(e.name)} {
			if _, ok := synced[name]; !ok {
				synced[name] = v.sync(name)
			}
		}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	var lines []byte
	for e, before := range due {
		if *e == before && synced[e.name] && synced[path.Dir(e.name)] {
			e.state, e.leaseNS = settled, 0
			lines = appendEntry(lines, e)
			v.forgetIfMissing(e)
		}
	}
	if lines != nil {
		v.store.append(lines, true)
	}
}

// sync makes a file or folder durable, including its modification time, which dio.File.Sync does not cover. It reports
// whether it succeeded.
func (v *Inventory) sync(name string) bool {
	f, err := os.Open(v.root + "/" + name)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	defer f.Close()
	if err = f.Sync(); v.failed != nil && (errors.Is(err, syscall.EIO) || errors.Is(err, syscall.ENOSPC)) {
		v.failed(err) // the kernel might not report this error again to the table's engine
	}
	return err == nil
}

// Close stores the state of all files. The storage engines must be closed.
func (v *Inventory) Close() {
	if !v.IsActive() {
		return
	}
	close(v.stop)
	<-v.done
	defer v.active.Store(false)
	if !v.store.isBegun.Load() { // the server has refused to start, and has changed nothing
		return
	}
	v.settle(0)
	innodb := v.innodbFingerprints()
	for name, f := range innodb {
		if time.Since(time.Unix(0, f.timeNS)) < unsyncedMax {
			v.sync(name)
		}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	_ = v.save(innodb) // invariant 2
	v.store.close()
}

// beginStore replaces the previous process's inventory before the server's first change. v.mu is held.
func (v *Inventory) beginStore() {
	if !v.store.isBegun.Load() {
		_ = v.save(nil) // invariant 2
	}
}

// beginStoreOnce is beginStore for callers that do not hold v.mu. Once a call has returned, no later call waits for v.mu.
func (v *Inventory) beginStoreOnce() {
	v.firstSave.Do(func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		if v.active.Load() {
			v.beginStore()
		}
	})
}

// save rewrites the stored inventory. The parameter `innodb` is nil while the server runs. v.mu is held.
func (v *Inventory) save(innodb map[string]fingerprint) error {
	var lines []byte
	if v.unreported != "" {
		lines = appendReason(lines, v.unreported)
	}
	for _, entries := range v.folders {
		for _, e := range entries {
			lines = appendEntry(lines, e)
		}
	}
	for name, f := range innodb {
		lines = appendEntry(lines, &entry{name: name, fingerprint: f, state: settled})
	}
	return v.store.replace(lines, innodb == nil)
}
