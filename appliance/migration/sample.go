package migration

import (
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A memcache flush_all empties database 0 without a trace in INFO, and new items can hide it in the key count. An import
// therefore remembers the first keys of that database, and at its end looks up those that the source has not touched.

// sampleMax is large enough that a busy source leaves some of the keys untouched.
const sampleMax = 256

// A sample is a set of keys that the target must have in database 0.
type sample map[string]bool

// addToSample considers a key of the dump. Only an import that postpones expiry times can rely on a key's presence.
func (m *migration) addToSample(name string, expiresAtMS int64) {
	if m.postpones && m.db == 0 && len(m.sample) < sampleMax && (expiresAtMS == 0 || expiresAtMS > m.beganMS) {
		m.sample[name] = true
	}
}

// forget removes the keys that a command from the source may delete.
func (s sample) forget(name string, args [][]byte) {
	if name == "FLUSHALL" || name == "FLUSHDB" || name == "SWAPDB" {
		clear(s)
	}
	for _, arg := range args[1:] {
		if s[string(arg)] {
			delete(s, string(arg))
		}
	}
}

// lookUpSample counts the sampled keys that the target lacks. The count is complete when the target has finished.
func (m *migration) lookUpSample() error {
	if len(m.sample) == 0 || m.inTransaction {
		return nil
	}
	if err := m.choose(0); err != nil {
		return err
	}
	count := func(v resp.Value) {
		if string(v.Text) == "none" {
			m.progress.Missing.Add(1)
		}
	}
	for name := range m.sample {
		m.request = resp.AppendRequest(m.request[:0], "TYPE", name)
		if err := m.target.ask("TYPE", m.request, count); err != nil {
			return err
		}
	}
	return nil
}
