package innodb

import "sync"

// The type `background` runs a job on demand, in a goroutine that exists only while there is work.
type background struct {
	job func()

	mu                      sync.Mutex
	running, again, stopped bool
	done                    sync.WaitGroup
}

// wake makes sure that the job runs once more.
func (b *background) wake() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.again = true; !b.running && !b.stopped {
		b.running = true
		b.done.Go(b.run)
	}
}

func (b *background) run() {
	for b.next() {
		b.job()
	}
}

func (b *background) next() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.running, b.again = b.again && !b.stopped, false
	return b.running
}

// isStopped reports whether a long-running job should return.
func (b *background) isStopped() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.stopped
}

// stop waits for the job to finish, and keeps it from running again.
func (b *background) stop() {
	b.mu.Lock()
	b.stopped = true
	b.mu.Unlock()
	b.done.Wait()
}
