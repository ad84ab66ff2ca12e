package replicated

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// An engine is a stub for InnoDB: it stores the index of each commit, and makes the index durable only when commits are
// paused.
type engine struct {
	disk.CommitPipeline
	log            disk.CommitLog
	index, durable uint64
}

func (e *engine) SetLog(log disk.CommitLog)          { e.log = log }
func (e *engine) StoredIndex() (uint64, bool, error) { return e.index, true, nil }

func (e *engine) StoredPositions() (log disk.LogPosition, source disk.SourcePosition, err error) {
	return log, source, nil
}

func (e *engine) Pause(do func(store func(disk.LogPosition) error) error) error {
	e.durable = e.index
	return do(func(disk.LogPosition) error {
		if log, ok := e.log.(*Log); ok {
			e.index, e.durable = log.Index(), log.Index()
		}
		return nil
	})
}

func (e *engine) commit(records ...disk.CommitRecord) error {
	if _, err := e.log.Append(records); err != nil {
		return err
	}
	e.index = e.log.(*Log).Index()
	e.log.Publish()
	return nil
}

// A replica is a Log with its disk and its engine. It is its own Proposer.
type replica struct {
	*Log
	disk    *diotest.FS
	engine  *engine
	entries [][]byte // the proposed entries; the first has index 1
	refusal error    // the error that the next proposal returns
}

func (r *replica) Published(uint64) {}

func (r *replica) Propose(_ uint64, data []byte) (uint64, error) {
	if r.refusal != nil {
		return 0, r.refusal
	}
	r.entries = append(r.entries, append([]byte(nil), data...))
	return uint64(len(r.entries)), nil
}

func (r *replica) newOptions() Options {
	return Options{Folder: r.disk, Commits: r.engine, Proposer: r, Deposed: func() {}, AllReadResults: func() bool { return len(r.entries) > 2 },
		Version: "5.5.62-log", Settings: func() binlog.LogSettings { return binlog.LogSettings{ServerID: 1, FileBytes: 1 << 20} }, Warn: func(string) {}}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newDirectory returns a directory at index 0.
func newDirectory(t *testing.T) *diotest.FS {
	r := &replica{disk: diotest.New(), engine: &engine{}}
	check(t, Adopt(r.newOptions(), State{Base: "log", ServerID: 1}))
	return r.disk
}

// clone returns what is durable in a directory.
func clone(folder *diotest.FS) *diotest.FS { return folder.Crash(diotest.Tears(0)[0]) }

func open(folder *diotest.FS, storedIndex uint64) (r *replica, err error) {
	r = &replica{disk: folder, engine: &engine{index: storedIndex, durable: storedIndex}}
	state, err := ReadState(folder)
	if err == nil {
		r.Log, err = Open(r.newOptions(), state)
	}
	return r, err
}

func mustOpen(t *testing.T, folder *diotest.FS, storedIndex uint64) *replica {
	t.Helper()
	r, err := open(folder, storedIndex)
	check(t, err)
	return r
}

func (r *replica) group(text string) *binlog.Group {
	return &binlog.Group{Head: binlog.AppendQuery(nil, r.Binlog().Header(), &binlog.Query{Text: []byte(text)})}
}

// lead proposes every kind of entry, until a step fails.
func (r *replica) lead() error {
	r.SetTerm(1)
	commit := func() error { return r.engine.commit(r.group("a"), r.group(fmt.Sprint(len(r.entries)))) }
	rotate := func() error { return r.Rotate(false) }
	for _, step := range []func() error{
		commit, rotate, commit, commit,
		func() error { _, err := r.Checkpoint(); return err },
		func() error { return r.SetMark(Mark{ID: 7}) },
		func() error { // the group with a note gets an entry of its own
			ddl := r.group("CREATE TABLE t (a INT)")
			ddl.Note, ddl.Mark = []byte("note"), 7
			return r.engine.commit(r.group("b"), ddl)
		},
		func() error { return r.WriteShared(1, "users", []byte("first")) },
		rotate,
		func() error {
			_, err := r.Purge(func(f logfiles.FileInfo) bool { return f.Name != "log.000001" })
			return err
		},
		func() error {
			r.NoteSource(disk.SourcePosition{LogPosition: disk.LogPosition{File: "master.000001", Offset: 99}})
			return commit()
		},
		r.Reset, commit,
		func() error { return r.WriteShared(1, "users", []byte("second")) },
		func() error { return r.Announce([]byte("note"), func() {}) },
		rotate, commit,
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// follow applies the entries that the Log does not have yet, as package sql does.
func (r *replica) follow(entries [][]byte) error {
	for index := r.Applied() + 1; index <= uint64(len(entries)); index++ {
		e, err := ParseEntry(index, entries[index-1])
		switch {
		case err != nil:
		case e.IsControl():
			err = r.Control(&e)
		case r.HasRows(index):
			err = r.Replay([]Entry{e})
		default:
			err = r.engine.commit(&Applied{[]Entry{e}})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// contents returns the files of an Image.
func (r *replica) contents(t *testing.T) map[string]string {
	t.Helper()
	for _, m := range r.Marks() { // these marks belong to work that was never proposed
		check(t, r.RemoveMark(m.ID))
	}
	image, err := r.TakeImage(func() error { return nil })
	check(t, err)
	defer image.Close()
	files := map[string]string{"end": fmt.Sprint(image.State.Index, image.State.End)}
	for _, f := range image.Files {
		content, err := io.ReadAll(f)
		check(t, err)
		files[f.Name] = string(content)
	}
	logs, err := r.files.List()
	check(t, err)
	for _, f := range logs { // the checksum ranges differ from replica to replica
		v, err := r.files.NewVerifier(f.Name)
		check(t, err)
		check(t, v.Verify(0, uint64(f.Size)))
		if v.Close(); files[logfiles.ChecksumPath(f.Name)] == "" {
			t.Errorf("the image lacks the checksums of %s", f.Name)
		}
		files[logfiles.ChecksumPath(f.Name)] = fmt.Sprint("up to ", v.End())
	}
	return files
}

func TestFollowerWritesTheLeadersFiles(t *testing.T) {
	first := newDirectory(t)
	leader, follower := mustOpen(t, clone(first), 0), mustOpen(t, clone(first), 0)
	check(t, leader.lead())
	check(t, follower.follow(leader.entries))
	check(t, follower.Close())
	follower = mustOpen(t, clone(follower.disk), follower.engine.durable)
	if got, want := follower.contents(t), leader.contents(t); !maps.Equal(got, want) || len(want) != 7 {
		t.Errorf("the follower has %q, and the leader %q", got, want)
	}
	if shared, err := follower.ReadShared("users"); string(shared) != "second" || !follower.HasResults() {
		t.Errorf("shared file %q, %v; has results: %v", shared, err, follower.HasResults())
	}
}

// TestCrashAtEveryCall cuts the power of a leader and of a follower before each of their disk calls. After applying the
// committed entries again, each replica must have the same files as a follower that never crashed.
func TestCrashAtEveryCall(t *testing.T) {
	first := newDirectory(t)
	whole := mustOpen(t, clone(first), 0)
	check(t, whole.lead())
	tears := diotest.Tears(testenv.Seed(t))
	for _, role := range []string{"leader", "follower"} {
		for call, done := 1, false; !done; call += testenv.Scale(5, 1) {
			r, entries := mustOpen(t, clone(first), 0), whole.entries
			r.disk.StopAt(call)
			if role == "leader" {
				done = r.lead() == nil
				entries = r.entries
			} else {
				done = r.follow(entries) == nil
			}
			intact := mustOpen(t, clone(first), 0)
			check(t, intact.follow(entries))
			want := intact.contents(t)
			restarted := mustOpen(t, r.disk.Kill(), r.engine.index)
			check(t, restarted.follow(entries))
			index, err := restarted.Checkpoint()
			check(t, err)
			if again := mustOpen(t, clone(restarted.disk), restarted.engine.durable); again.Applied() != index || !maps.Equal(again.contents(t), want) {
				t.Fatalf("%s, killed at call %d: a power failure undoes the checkpoint at %d", role, call, index)
			}
			for _, tear := range tears {
				for _, stored := range []uint64{r.engine.durable, r.engine.index} {
					again, err := open(r.disk.Crash(tear), stored)
					if err == nil {
						err = again.follow(entries)
					}
					if err != nil {
						t.Fatalf("%s, call %d, %s, engine at %d: %v", role, call, tear.Name, stored, err)
					}
					if got := again.contents(t); !maps.Equal(got, want) {
						t.Fatalf("%s, call %d, %s, engine at %d:\n got %q\nwant %q", role, call, tear.Name, stored, got, want)
					}
				}
			}
		}
	}
}

func TestFailedProposalLeavesNoEventsAndEndsTheTerm(t *testing.T) {
	for _, refusal := range []error{ErrNotLeader, disk.ErrCommitUnknown} {
		r := mustOpen(t, newDirectory(t), 0)
		r.SetTerm(1)
		before, g := r.contents(t), r.group("lost")
		r.refusal = refusal
		if err := r.engine.commit(g); !errors.Is(err, refusal) || g.Published || g.InDoubt != (refusal == disk.ErrCommitUnknown) {
			t.Errorf("%v: got %v, published: %v, in doubt: %v", refusal, err, g.Published, g.InDoubt)
		}
		r.refusal = nil
		if err := r.engine.commit(r.group("later")); !errors.Is(err, ErrNotLeader) || !maps.Equal(r.contents(t), before) {
			t.Errorf("after %v: got %v, and the files %q", refusal, err, r.contents(t))
		}
	}
}

// A session tells from FindMark whether its statement may still take effect.
func TestMarkStaysIfItsRemovalFails(t *testing.T) {
	r := mustOpen(t, newDirectory(t), 0)
	check(t, r.SetMark(Mark{ID: 7}))
	r.disk.StopAt(1)
	if err := r.RemoveMark(7); err == nil || r.FindMark(7) == nil {
		t.Errorf("got %v, and the marks %v", err, r.Marks())
	}
}

func TestUnusableDirectoriesAreRefused(t *testing.T) {
	leader := mustOpen(t, newDirectory(t), 0)
	check(t, leader.lead())
	check(t, leader.Close())
	last := leader.engine.durable
	for name, spoil := range map[string]func(*diotest.FS) (storedIndex uint64, err error){
		"older tables":       func(*diotest.FS) (uint64, error) { return last - 1, nil },
		"missing binary log": func(f *diotest.FS) (uint64, error) { return last, f.Remove("log.000002") },
		"condemned":          func(f *diotest.FS) (uint64, error) { return last, mustOpen(t, f, last).Condemn("it differs") },
		"under repair":       func(f *diotest.FS) (uint64, error) { return last, Repair{Reason: "it differs"}.Write(f) },
	} {
		folder := clone(leader.disk)
		stored, err := spoil(folder)
		check(t, err)
		if _, err := open(folder, stored); !errors.Is(err, ErrDiverged) {
			t.Errorf("%s: got %v", name, err)
		}
		check(t, Disown(folder, "users"))
		if _, err := ReadState(folder); !errors.Is(err, ErrNoState) {
			t.Errorf("%s, disowned: got %v", name, err)
		}
	}
}

// An adoption that a crash has interrupted continues the former replica's binary log.
func TestInterruptedAdoptionKeepsBaseName(t *testing.T) {
	first, tears := newDirectory(t), diotest.Tears(testenv.Seed(t))
	adopt := func(folder *diotest.FS) error {
		base, err := PrepareAdoption(folder, "users")
		if err != nil {
			return err
		}
		if _, err := ReadState(folder); base != "log" || !errors.Is(err, ErrNoState) {
			return fmt.Errorf("the base name is %q, and the state: %w", base, err)
		}
		r := &replica{disk: folder, engine: &engine{}}
		return Adopt(r.newOptions(), State{Base: base})
	}
	for call, done := 1, false; !done; call++ {
		folder := clone(first)
		folder.StopAt(call)
		done = adopt(folder) == nil
		for _, after := range []*diotest.FS{folder.Kill(), folder.Crash(tears[call%len(tears)])} {
			if err := adopt(after); err != nil {
				t.Fatalf("call %d: %v", call, err)
			}
			mustOpen(t, clone(after), 0)
		}
	}
}

func TestUnreadableStateIsNotDisowned(t *testing.T) {
	folder := newDirectory(t)
	folder.Before(func(e diotest.Event) error {
		if e.Call == "open" {
			return syscall.EMFILE
		}
		return nil
	})
	if err := Disown(folder); !errors.Is(err, syscall.EMFILE) {
		t.Error(err)
	}
	folder.Before(nil)
	_, err := ReadState(folder)
	check(t, err)
}

func TestEntryAtAnotherOffsetIsRefused(t *testing.T) {
	first := newDirectory(t)
	leader, follower := mustOpen(t, clone(first), 0), mustOpen(t, clone(first), 0)
	check(t, leader.lead())
	if err := follower.follow(leader.entries[3:]); !errors.Is(err, ErrDiverged) {
		t.Errorf("got %v", err)
	}
}
