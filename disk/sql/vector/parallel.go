package vector

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"runtime/metrics"

	"github.com/pandabeardb/panda/disk"
)

// helpersMax bounds the additional goroutines of a scan. A few cores exhaust the memory's bandwidth.
const helpersMax = 7

// idleCores returns how many more goroutines could run now.
func idleCores() int {
	samples := [...]metrics.Sample{{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(samples[:])
	return min(runtime.GOMAXPROCS(0), runtime.NumCPU()) - int(samples[0].Value.Uint64()+samples[1].Value.Uint64())
}

// startHelpers divides the next pages between the current worker and one helper per idle core.
func (s *Scan) startHelpers(w *worker) error {
	read := s.before + w.read
	if s.table.StopsEarly || len(s.queue) > 1 || s.rest != nil || read < s.searchedAt+Tuning.SplitAfter || (s.returned+int64(len(w.store.positions)))*Tuning.SplitSelectivity > read {
		return nil
	}
	s.searchedAt = read
	cursor, ok := w.source.cursor.(disk.Splitter)
	helpers := min(Tuning.IdleCores(), helpersMax)
	if !ok || helpers <= 0 || w.source.ended {
		return nil
	}
	var err error
	if s.rest, err = cursor.Split(Tuning.PartPages); s.rest != nil {
		s.searchedAt = 0 // look for idle cores again as soon as these parts are done
	}
	for ; helpers > 0 && s.rest != nil && err == nil; helpers-- {
		helper := s.takeWorker(w)
		if helper == nil {
			break
		}
		helper.start(s.rest, s.grouping)
		s.queue = append(s.queue, helper)
		if s.rest, err = s.rest.(disk.Splitter).Split(Tuning.PartPages); err == nil {
			helper.finished = make(chan struct{})
			go helper.help()
		}
	}
	return err
}

// takeWorker returns an unused worker with the same kernels as the given one, or nil.
func (s *Scan) takeWorker(like *worker) *worker {
	if last := len(s.spare) - 1; last >= 0 {
		w := s.spare[last]
		s.spare = s.spare[:last]
		return w
	}
	if w, _ := s.newWorker(); len(w.filters) == len(like.filters) && (w.grouper == nil) == (like.grouper == nil) {
		return w
	}
	return nil
}

// help runs a helper until its cursor ends or its output must be consumed. The statement's goroutine does the rest.
func (w *worker) help() {
	defer close(w.finished)
	defer func() {
		if w.isReading { // the cursor has panicked and may hold a latch, so the process must end
			return
		}
		if cause := recover(); cause != nil {
			w.panicked = fmt.Sprintf("%v\n%s", cause, debug.Stack())
		}
	}()
	for !w.work(true) {
	}
}

// The method `wait` waits for a helper. If the helper panicked, `wait` raises the panic again in the statement's
// goroutine. The panic then ends the connection.
func (w *worker) wait() {
	<-w.finished
	if w.finished = nil; w.panicked != nil {
		panic(w.panicked)
	}
}
