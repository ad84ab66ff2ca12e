package recorder_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// killAndTruncate returns the files after a kill, without the last bytes of the first log file.
func killAndTruncate(t *testing.T, folder *diotest.FS, bytes int64) *diotest.FS {
	folder = folder.Crash(diotest.Tear{Sector: 512, Keep: func(int, int, int) bool { return true }, Sizes: true, Names: 1})
	f, err := folder.Open("log.000001", 0)
	if err != nil {
		t.Fatal(err)
	}
	size, err := f.Size()
	if err = errors.Join(err, f.Truncate(size-bytes), f.Close()); err != nil {
		t.Fatal(err)
	}
	return folder
}

func (s *server) expectIncidents(t *testing.T, want int) {
	t.Helper()
	have := 0
	err := s.eachEvent(func(h binlog.Header, _ []byte) error {
		if h.Type == binlog.IncidentEvent {
			have++
		}
		return nil
	})
	if err != nil || have != want {
		t.Fatalf("%d incidents, want %d: %v", have, want, err)
	}
}

func TestLogTruncatedAfterAKillGetsIncident(t *testing.T) {
	folder := diotest.New()
	must(t, connect(t, start(t, folder).Server, "test"), "CREATE TABLE m (n INT) ENGINE=MyISAM; INSERT INTO m VALUES (1)")
	start(t, killAndTruncate(t, folder, 0)).expectIncidents(t, 0)
	start(t, killAndTruncate(t, folder, 10)).expectIncidents(t, 1)
}

// Recovery cuts the log before a commit that InnoDB has lost, and so drops a later MyISAM change. If that start then fails,
// the next one must write the incident.
func TestIncidentSurvivesFailedStart(t *testing.T) {
	folder := diotest.New()
	c := connect(t, start(t, folder).Server, "test")
	must(t, c, "CREATE TABLE m (n INT) ENGINE=MyISAM; CREATE TABLE a (n INT) ENGINE=InnoDB; INSERT INTO a VALUES (1)")
	crashed := killAndTruncate(t, folder, 0)
	must(t, c, "INSERT INTO a VALUES (2); INSERT INTO m VALUES (1)")
	for _, name := range []string{"log.000001", "log.crc-000001"} {
		data, err := frm.ReadFile(folder, name)
		f, failed := crashed.Open(name, 0)
		if err = errors.Join(err, failed); err == nil {
			_, err = f.WriteAt(data, 0)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	start(t, killAndTruncate(t, crashed, 0)).expectIncidents(t, 1)
	crashed.Before(func(e diotest.Event) error {
		if e.Name == "log.000002" && e.Call == "write" {
			return syscall.ENOSPC
		}
		return nil
	})
	s, err := open(crashed)
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	if err := s.close(); err != nil {
		t.Fatal(err)
	}
	crashed.Before(nil)
	s = start(t, crashed)
	s.expectIncidents(t, 1)
	if err := s.close(); err != nil {
		t.Fatal(err)
	}
	start(t, crashed).expectIncidents(t, 1)
}

// The stored position reveals a truncation even without the checksums. An earlier incident does not change that.
func TestSyncStoresTheEndAfterAnIncident(t *testing.T) {
	folder := diotest.New()
	s := start(t, folder)
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE m (n INT) ENGINE=MyISAM")
	repair := failLog(folder)
	expectError(t, run(c, "INSERT INTO m VALUES (1)"), errno.ErrorOnWrite)
	repair()
	must(t, c, "INSERT INTO m VALUES (2)")
	if err := errors.Join(s.SyncBinaryLog(), folder.Remove("log.crc-000001")); err != nil {
		t.Fatal(err)
	}
	start(t, killAndTruncate(t, folder, 10)).expectIncidents(t, 2)
}

// If there is room for a MyISAM row but not for its index page, the row stays in the table, so it must be logged.
func TestRowWithoutRoomForItsKeyIsLogged(t *testing.T) {
	for _, format := range []string{"ROW", "STATEMENT"} {
		folder := diotest.New()
		s := start(t, folder, "binlog_format", format)
		c := connect(t, s.Server, "test")
		must(t, c, "CREATE TABLE m (id INT PRIMARY KEY, n INT) ENGINE=MyISAM")
		folder.Before(func(e diotest.Event) error {
			if strings.HasSuffix(e.Name, ".MYI") && e.Call == "write" && e.Size == 1024 {
				return syscall.ENOSPC
			}
			return nil
		})
		expectError(t, run(c, "INSERT INTO m VALUES (1, 1)"), errno.GetErrno)
		expectError(t, run(c, "INSERT INTO m VALUES (2, 2)"), errno.RecordFileFull)
		folder.Before(nil)
		must(t, c, "INSERT INTO m VALUES (3, 3)")
		s.expectReplayable(t)
	}
}
