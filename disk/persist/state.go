package persist

import (
	"bytes"

	"github.com/pandabeardb/panda/slab/effects/record"
)

func stateRecord(name string, value []byte) *record.Record {
	return &record.Record{Kind: record.KindState, Key: []byte(name), Value: value}
}

// SetState stores a value that a protocol needs after a restart, replacing the previous value of that name. Any
// goroutine may call it, even with shards locked.
func (k *Keyspace) SetState(name string, value []byte) {
	k.stateMu.Lock()
	defer k.stateMu.Unlock() // keeps the log in the order of the calls
	if before, ok := k.states[name]; !ok || !bytes.Equal(before, value) {
		k.snapshots.states.Add(1)
	}
	k.states[name] = bytes.Clone(value)
	if k.logs() {
		k.stream.Put(stateRecord(name, value))
	}
}

// FlushAll flushes the store and calls SetState atomically, so a crash undoes both or neither. It must not run
// concurrently with a SetState of the same name.
func (k *Keyspace) FlushAll(name string, value []byte) {
	k.flushing.Lock()
	defer k.flushing.Unlock()
	k.stateMu.Lock()
	k.states[name] = bytes.Clone(value)
	k.stateMu.Unlock()
	k.stream.FlushAll(stateRecord(name, value))
}

// resumeLackingState restores the state Config.HeldLacks from records of the log or of a snapshot.
func (k *Keyspace) resumeLackingState(records []byte) {
	for name := k.config.HeldLacks; name != "" && len(records) > 0; {
		kind, _, n := record.Peek(records)
		if kind == record.KindState {
			if r, _ := record.ParseChecked(records); string(r.Key) == name {
				k.states[name] = bytes.Clone(r.Value)
			}
		}
		records = records[n:]
	}
}

// State returns the value last passed to SetState under `name`, even if that call was made before a restart.
func (k *Keyspace) State(name string) []byte {
	k.stateMu.Lock()
	defer k.stateMu.Unlock()
	return k.states[name]
}
