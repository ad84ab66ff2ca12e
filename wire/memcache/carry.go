package memcache

import (
	"fmt"
	"reflect"
	"strconv"
)

// The entries of RuntimeChanges that are not fields of Settings.
const (
	carriedLimit     = "cache_memlimit"
	carriedVerbosity = "verbosity"
)

// RuntimeChanges returns the settings that were changed by commands or by Carry. An upgrade passes them to the new
// process.
func (s *Server) RuntimeChanges() map[string]string {
	changes := map[string]string{}
	now, configured := reflect.ValueOf(s.knobs.get()), reflect.ValueOf(s.config.Settings)
	for i := range now.NumField() {
		if !now.Field(i).Equal(configured.Field(i)) {
			changes[now.Type().Field(i).Name] = fmt.Sprint(now.Field(i))
		}
	}
	if limit := s.limitBytes.Load(); limit != s.config.Settings.MaxBytes {
		changes[carriedLimit] = strconv.FormatInt(limit, 10)
	}
	if level := s.verbosity.Load(); level != int64(s.config.Verbosity) {
		changes[carriedVerbosity] = strconv.FormatInt(level, 10)
	}
	return changes
}

// CarriedLimit returns the memory limit from the run-time changes, or the configured limit if the changes do not
// include a limit. The store must be created with this limit.
func CarriedLimit(changes map[string]string, configured int64) int64 {
	if limit, err := strconv.ParseInt(changes[carriedLimit], 10, 64); err == nil {
		return limit
	}
	return configured
}

// Carry applies the RuntimeChanges of the previous process, before any loop runs. It skips settings that this release
// does not have.
func (s *Server) Carry(changes map[string]string) {
	s.knobs.change(func(set *Settings) {
		for name, value := range changes {
			if field := reflect.ValueOf(set).Elem().FieldByName(name); field.IsValid() {
				fmt.Sscan(value, field.Addr().Interface())
			}
		}
	})
	s.setAutoCrawl(s.knobs.crawler.Load())
	s.limitBytes.Store(CarriedLimit(changes, s.config.Settings.MaxBytes))
	if level, err := strconv.Atoi(changes[carriedVerbosity]); err == nil {
		if s.verbosity.Store(int64(level)); s.env.SetVerbosity != nil {
			s.env.SetVerbosity(level)
		}
	}
}
