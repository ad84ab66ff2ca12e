package admin

import (
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"
)

// refusalLasts is how long memory counts as full after the statistics have shown a newly refused write. The console
// reads the statistics at least that often.
const refusalLasts = 10 * time.Second

// refusals records when a write was last refused for lack of memory.
type refusals struct {
	mu    sync.Mutex
	count uint64
	rose  time.Time
}

func (r *refusals) observe(count uint64, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if count > r.count {
		r.rose = now
	}
	r.count = count
}

func (r *refusals) areRecent(now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return now.Sub(r.rose) < refusalLasts
}

func (s *Server) health(w http.ResponseWriter, _ *http.Request) { answerHealth(w, s.checkHealth()) }

func (s *Server) checkHealth() (unwell error) {
	if err := s.ask(func() { unwell = s.source.Health() }); err != nil {
		return err
	}
	return unwell
}

func (s *Server) writeHealth(w http.ResponseWriter, _ *http.Request) {
	err := s.checkHealth()
	if err == nil {
		err = s.checkWrites()
	}
	answerHealth(w, err)
}

func (s *Server) checkWrites() error {
	s.readings <- struct{}{}
	defer func() { <-s.readings }()
	r, err := s.read()
	if err != nil {
		return err
	}
	if s.refusals.areRecent(time.Now()) {
		err = errors.New("writes are refused because memory is full")
	}
	for _, reason := range r.WriteProblems() {
		err = errors.Join(err, errors.New(reason))
	}
	return err
}

func answerHealth(w http.ResponseWriter, unwell error) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	if unwell != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprintln(w, unwell)
		return
	}
	fmt.Fprintln(w, "ok")
}
