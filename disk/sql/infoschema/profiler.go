package infoschema

import (
	"strings"
	"time"
)

// A Profile holds the timings of one statement.
type Profile struct {
	ID     int
	Text   string
	Stages []ProfileStage
}

// A ProfileStage is one phase of a statement's execution.
type ProfileStage struct {
	State    string
	Duration time.Duration
}

// Duration returns the total time of the statement.
func (p *Profile) Duration() (sum time.Duration) {
	for _, s := range p.Stages {
		sum += s.Duration
	}
	return sum
}

// A Profiler records the most recent statements of a session for SHOW PROFILES.
type Profiler struct {
	all     []Profile
	lastID  int
	current *Profile
	since   time.Time
}

const profileTextMax = 300 // bytes of a statement that MySQL stores

// MarkReceived records the time at which a statement arrived.
func (p *Profiler) MarkReceived() { p.since = time.Now() }

// Begin starts the profile of a statement. `hide` removes the passwords from its text.
func (p *Profiler) Begin(text []byte, hide func(string) string) {
	p.current = &Profile{ID: p.lastID + 1, Text: strings.ToValidUTF8(hide(string(text[:min(len(text), profileTextMax)])), "")}
}

// EndStage records the time since the previous stage under the given name.
func (p *Profiler) EndStage(state string) {
	if p.current != nil {
		now := time.Now()
		p.current.Stages = append(p.current.Stages, ProfileStage{state, now.Sub(p.since)})
		p.since = now
	}
}

// End stores the profile, unless the statement disabled profiling, and trims the history to the given number of
// entries.
func (p *Profiler) End(most int, on bool) {
	if p.current != nil && on {
		p.all = append(p.all, *p.current)
		p.lastID++
	}
	p.current = nil
	p.all = p.all[max(len(p.all)-most, 0):]
}

// List returns the stored profiles.
func (p *Profiler) List() []Profile { return p.all }
