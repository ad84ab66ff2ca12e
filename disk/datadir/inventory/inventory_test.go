package inventory

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
)

// A server is a fake server that accesses a directory through an Inventory. The directory contains the table d.t.
type server struct {
	*Inventory
	t       *testing.T
	files   dio.FS
	reasons []string
	onNote  func()
	syncErr error // returned by SyncBinaryLog
}

func (s *server) SyncBinaryLog() error { return s.syncErr }

func (s *server) NoteUnloggedChange(reason string) {
	if s.reasons = append(s.reasons, reason); s.onNote != nil {
		s.onNote()
	}
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func start(t *testing.T, root string, boot uint32) *server {
	s := resume(t, root, boot)
	s.Report(s)
	return s
}

// resume starts a server up to the point where it opens its log.
func resume(t *testing.T, root string, boot uint32) *server {
	folder, err := dio.Folder(root)
	must(t, err)
	s := &server{Inventory: New(root, folder, boot, nil), t: t}
	s.files = s.TableFS(folder)
	s.Resume()
	t.Cleanup(s.Close)
	return s
}

func startBackedUp(t *testing.T) *server {
	s := start(t, t.TempDir(), 1)
	must(t, s.files.MakeFolder("d"))
	s.write("d/t.frm")
	s.write("d/t.MYD")
	must(t, s.Start())
	s.settle(0)
	return s
}

// write appends to a file, and leaves it open.
func (s *server) write(name string) dio.File {
	f, err := s.files.Open(name, dio.Create)
	must(s.t, err)
	size, _ := f.Size()
	_, err = f.WriteAt([]byte("row"), size)
	must(s.t, err)
	return f
}

func (s *server) crash() {
	close(s.stop)
	<-s.done
	s.active.Store(false)
}

func (s *server) touch(name string, offset time.Duration) {
	must(s.t, os.Chtimes(s.root+"/"+name, time.Time{}, time.Now().Add(offset)))
}

func TestStartAfterACrash(t *testing.T) {
	for name, c := range map[string]struct {
		before, after func(s *server)
		boot          uint32
		want          string
	}{
		"write":                              {before: func(s *server) { s.write("d/t.MYD") }, boot: 1},
		"later edit":                         {func(s *server) { s.write("d/t.MYD") }, func(s *server) { s.touch("d/t.MYD", 2*lease) }, 1, "changed d/t.MYD"},
		"older copy":                         {func(s *server) { s.write("d/t.MYD") }, func(s *server) { s.touch("d/t.MYD", -time.Hour) }, 1, "changed d/t.MYD"},
		"closed file":                        {func(s *server) { s.write("d/t.MYD").Close() }, func(s *server) { s.touch("d/t.MYD", lease/10) }, 1, "changed d/t.MYD"},
		"removed by the server":              {func(s *server) { s.Own("d/t.MYD") }, func(s *server) { os.Remove(s.root + "/d/t.MYD") }, 1, ""},
		"removal":                            {func(s *server) { s.write("d/t.MYD") }, func(s *server) { os.Remove(s.root + "/d/t.MYD") }, 1, "removed d/t.MYD"},
		"unreported":                         {before: func(s *server) { s.Report(nil); s.touch("d/t.frm", time.Hour); s.Check() }, boot: 1, want: "changed d/t.frm"},
		"statement":                          {before: func(s *server) { s.CountStatements(1) }, boot: 1, want: "interrupted a statement"},
		"power":                              {before: func(s *server) { s.write("d/t.MYD") }, boot: 2, want: "the host has failed"},
		"power failure while idle":           {before: func(s *server) { s.write("d/t.MYD"); s.settle(0) }, boot: 2},
		"power failure with an unsynced log": {before: func(s *server) { s.syncErr = os.ErrClosed; s.write("d/t.MYD"); s.settle(0) }, boot: 2, want: "the host has failed"},
		"power failure after a start":        {after: func(s *server) { start(s.t, s.root, 1).crash() }, boot: 2},
		"power failure during DDL":           {func(s *server) { s.write("d/u.frm") }, func(s *server) { os.Remove(s.root + "/d/u.frm") }, 2, ""},
		"power failure, then an edit":        {after: func(s *server) { s.touch("d/t.MYD", time.Hour) }, boot: 2, want: "changed d/t.MYD"},
		"damaged":                            {after: func(s *server) { os.Truncate(s.root+"/"+FileName, 20) }, boot: 1, want: "is damaged"},
		"older release":                      {after: func(s *server) { os.Truncate(s.root+"/"+FileName, 0) }, boot: 1},
	} {
		t.Run(name, func(t *testing.T) {
			s := startBackedUp(t)
			if c.before != nil {
				c.before(s)
			}
			if s.crash(); c.after != nil {
				c.after(s)
			}
			s = start(t, s.root, c.boot)
			if got := strings.Join(s.reasons, "; "); !strings.Contains(got, c.want) || c.want == "" && got != "" || !s.IsActive() {
				t.Errorf("got %q, want %q", got, c.want)
			}
			s.crash()
			if s = start(t, s.root, c.boot); s.reasons != nil {
				t.Errorf("the next start reports %q", s.reasons)
			}
		})
	}
}

// The commit of a note may wait for InnoDB's first write.
func TestInnoDBWritesDuringTheFirstNote(t *testing.T) {
	s := startBackedUp(t)
	s.Close()
	s.touch("d/t.frm", time.Hour)
	s = resume(t, s.root, 1)
	s.onNote = func() {
		written := make(chan struct{})
		go func() {
			s.renewInnoDBLease()
			close(written)
		}()
		select {
		case <-written:
		case <-time.After(time.Minute):
			t.Error("the write waits for the note")
		}
	}
	if s.Report(s); len(s.reasons) != 1 {
		t.Errorf("got %q", s.reasons)
	}
}

func TestFurtherWritesDoNotAllocate(t *testing.T) {
	for _, isBackedUp := range []bool{false, true} {
		s := start(t, t.TempDir(), 1)
		if must(t, s.files.MakeFolder("d")); isBackedUp {
			must(t, s.Start())
		}
		s.CountStatements(1)
		f, row := s.write("d/t.MYD"), []byte("row")
		if n := testing.AllocsPerRun(1000, func() { f.WriteAt(row, 0) }); n != 0 {
			t.Errorf("backed up: %t: a write makes %v allocations", isBackedUp, n)
		}
	}
}

func TestEditAfterAStatementIsNoticed(t *testing.T) {
	s := startBackedUp(t)
	s.CountStatements(1) // another session's statement, which keeps running
	for name, end := range map[string]func(f dio.File){
		"end":   func(dio.File) { s.CountStatements(-1) },
		"close": func(f dio.File) { f.Close() },
	} {
		s.CountStatements(1)
		end(s.write("d/t.MYD"))
		if s.Check(); s.reasons != nil {
			t.Errorf("%s: the server's own write is reported: %q", name, s.reasons)
		}
		s.touch("d/t.MYD", time.Hour)
		if s.Check(); len(s.reasons) != 1 {
			t.Errorf("%s: got %q", name, s.reasons)
		}
		s.reasons = nil
	}
}

func TestChecksDuringOwnChangesReportNothing(t *testing.T) {
	s := startBackedUp(t)
	var writers sync.WaitGroup
	for i := range 3 {
		name := fmt.Sprintf("d/t#P#p%d.CSV", i)
		writers.Go(func() {
			for range 5 {
				s.CountStatements(1)
				f := s.write(name + ".new")
				s.files.Rename(name+".new", name)
				for at := range int64(20) {
					f.WriteAt([]byte("x"), at)
					if s.files.List("d"); at == 10 {
						s.CountStatements(-1)
					}
				}
				f.Close()
				s.files.Remove(name)
			}
		})
	}
	writers.Wait()
	if s.Close(); s.reasons != nil {
		t.Errorf("got %q", s.reasons)
	}
}
