package slave_test

import (
	"encoding/json"
	"log/slog"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql/slave"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// clusterLog records what a new leader would find after each commit.
type clusterLog struct {
	disk.CommitPipeline
	series    uint64
	positions map[uint64]map[disk.LogPosition]bool // by series
}

func (l *clusterLog) Sync() error { return nil }

func (l *clusterLog) StoredPositions() (own disk.LogPosition, source disk.SourcePosition, err error) {
	return own, source, nil
}

func (l *clusterLog) Commit(o disk.CommitOptions) error {
	if l.positions[l.series] == nil {
		l.positions[l.series] = map[disk.LogPosition]bool{}
	}
	l.positions[l.series][o.Source.LogPosition] = true
	return nil
}

func (l *clusterLog) save(text []byte) error {
	var state struct{ Series uint64 }
	err := json.Unmarshal(text, &state)
	l.series = state.Series
	return err
}

func TestNewPositionIsNeverStoredInOldSeries(t *testing.T) {
	files, log := diotest.New(), &clusterLog{positions: map[uint64]map[disk.LogPosition]bool{}}
	s := slave.Open(slave.Options{
		Folder: func(string) (dio.FS, error) { return files, nil }, MasterInfo: "master.info", RelayInfo: "relay-log.info", DefaultRelayLog: "relay",
		Log: slog.New(slog.DiscardHandler), Variables: variables.NewGlobal(func(string) {}), Commits: log, Replicated: true, DropTemporaryTables: func() {},
	})
	defer s.Close()
	if err := s.Resume(nil, log.save); err != nil {
		t.Fatal(err)
	}
	for _, offset := range []uint64{900, 500} {
		if _, err := s.ChangeMaster(slave.Settings{
			"master_host": {values.OfString([]byte("master"))}, "master_log_file": {values.OfString([]byte(logName))}, "master_log_pos": {values.OfUint(offset)},
		}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Reset(false); err != nil {
		t.Fatal(err)
	}
	delete(log.positions, 0) // before the first CHANGE MASTER
	if len(log.positions) != 3 {
		t.Errorf("the three statements stored the positions %v", log.positions)
	}
	for _, positions := range log.positions {
		if len(positions) > 1 {
			t.Errorf("one series contains the positions %v", positions)
		}
	}
}

func TestAdoptionWithoutRelayInfoSkipsNothing(t *testing.T) {
	files, log := diotest.New(), &clusterLog{positions: map[uint64]map[disk.LogPosition]bool{}}
	n, err := openNode(t, files, newMasterLog(20, 1000))
	if err != nil {
		t.Fatal(err)
	}
	n.run("CHANGE MASTER TO MASTER_HOST='master'; START SLAVE IO_THREAD")
	n.awaitReceived()
	n.close()

	s := slave.Open(slave.Options{
		Folder: func(string) (dio.FS, error) { return files, nil }, MasterInfo: "master.info", RelayInfo: "other.info", DefaultRelayLog: "relay", SkipStart: true,
		Log: slog.New(slog.DiscardHandler), Variables: variables.NewGlobal(func(string) {}), Commits: log, Replicated: true, DropTemporaryTables: func() {},
	})
	defer s.Close()
	if err := s.Resume(nil, log.save); err != nil {
		t.Fatal(err)
	}
	if len(log.positions) > 0 {
		t.Errorf("the cluster stored %v as applied", log.positions)
	}

	// With a shared state, the relay log is a leftover of an earlier term, and says nothing about the position.
	s.Suspend()
	state, _ := json.Marshal(struct{ MasterInfo []byte }{readFile(t, files, "master.info")})
	if err := s.Resume(state, log.save); err != nil || len(log.positions) == 0 {
		t.Errorf("a new leader did not resume: %v", err)
	}
}
