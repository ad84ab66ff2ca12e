package conf

import (
	"strings"
	"testing"
)

// TestServeIgnoresMissingDir checks that `panda serve` accepts a redis.conf whose dir does not exist on this machine.
func TestServeIgnoresMissingDir(t *testing.T) {
	text := []byte("\ufeffdir /no/such/folder\r\ntimeout 7\r\n")
	if err := New().Read("redis.conf", text); err == nil {
		t.Error("redis-server mode accepted a missing directory")
	}
	s := New()
	s.Beside = true
	if err := s.Read("redis.conf", text); err != nil || s.Int("timeout") != 7 {
		t.Errorf("%v, timeout %d", err, s.Int("timeout"))
	}
}

// Redis takes the words of these parameters as one argument or as several, and writes them back as several.
func TestParametersWithSeveralWords(t *testing.T) {
	for _, c := range []struct{ name, given, shown string }{ // "" is shown for a refusal
		{"shutdown-on-sigterm", "nosave now", "nosave now"},
		{"shutdown-on-sigint", "NOW force save now", "save now force"},
		{"shutdown-on-sigterm", "default now", "now"},
		{"shutdown-on-sigterm", "default", "default"},
		{"shutdown-on-sigterm", "save nosave", ""},
		{"shutdown-on-sigterm", "now later", ""},
		{"shutdown-on-sigterm", "", ""},
		{"save", "10 1", "10 1"},
		{"bind", "127.0.0.1 ::1", "127.0.0.1 ::1"},
		{"oom-score-adj-values", "1 2 3", "1 2 3"},
		{"latency-tracking-info-percentiles", "50 99", "50 99"},
		{"client-output-buffer-limit", "normal 1 1 1 replica 2 2 2 pubsub 3 3 3", "normal 1 1 1 slave 2 2 2 pubsub 3 3 3"},
	} {
		check := func(how string, s *Set, err error) {
			if (err != nil) != (c.shown == "") || err == nil && s.Text(c.name) != c.shown {
				t.Errorf("%s %q by %s: %q, %v", c.name, c.given, how, s.Text(c.name), err)
			}
		}
		changed := New()
		check("CONFIG SET", changed, changed.Change([]string{c.name, c.given}, true, func() error { return nil }))
		files := []string{c.name + " " + c.given, c.name + " " + Quote(c.given)}
		if c.shown != "" {
			files = append(files, changed.Rewritten("", nil))
		}
		for _, file := range files {
			s := New()
			check(strings.TrimSpace(file), s, s.Read("redis.conf", []byte(file)))
		}
	}
}
