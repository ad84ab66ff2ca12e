package sqlcluster

import (
	"errors"
	"os"
	"path/filepath"
	"time"
)

// A hung disk returns no error, and a leader on such a disk would keep sending heartbeats. So each node periodically
// writes to the disk that holds its replicas, and checks how long the write takes.
const (
	probeFile     = "probe"
	probeInterval = 2 * time.Second
	// stallChecks is how many consecutive checks, one per second, must find a write unfinished before the disk counts
	// as hung. Counting checks avoids the false alarm that a deadline would raise when the whole process is paused.
	stallChecks = 10
)

var errDiskStalled = errors.New("the disk has not answered for 10 s")

// probe writes and syncs one block. An error is ignored: the disk has answered, and the replicas handle their own errors.
func (d *disk) probe() {
	if f, err := os.OpenFile(filepath.Join(d.path, probeFile), os.O_WRONLY|os.O_CREATE, fileMode); err == nil {
		f.WriteAt([]byte{0}, 0)
		f.Sync()
		f.Close()
	}
}

// watchDisk calls `probe` until `stop` is closed. It calls `report` every second while `probe` hangs, and once more when
// `probe` returns.
func watchDisk(stop <-chan struct{}, probe func(), report func(stalled bool)) {
	for {
		done := make(chan struct{})
		go func() {
			probe()
			close(done)
		}()
		for checks := 0; done != nil; {
			select {
			case <-stop:
				return
			case <-done:
				if done = nil; checks >= stallChecks {
					report(false)
				}
			case <-time.After(time.Second):
				if checks++; checks >= stallChecks {
					report(true)
				}
			}
		}
		select {
		case <-stop:
			return
		case <-time.After(probeInterval):
		}
	}
}

// noteStall makes the node's replicas give up leadership while the disk hangs. It writes its log message last, because
// the log may be on that disk.
func (t *membership) noteStall(stalled bool) {
	changed := t.stalled.Swap(stalled) != stalled
	var cause error
	if stalled {
		cause = errDiskStalled
	}
	for _, r := range t.replicas() {
		r.Group().SetStalled(cause)
		if leader, _ := r.Group().Leader(); stalled && leader != t.self {
			t.front.HangUpWaiting(r.number)
		}
	}
	switch log := t.node.config.Log; {
	case changed && stalled:
		go log.Error("[mysql] the disk of the replicas hangs, so other nodes take over", "folder", t.disk.path)
	case changed:
		log.Info("[mysql] the disk of the replicas answers again")
	}
}
