package replication

import (
	"bytes"

	"github.com/pandabeardb/panda/slab/object"
)

// A replica older than Redis 7.4 rejects the commands for hash field expiry, together with the transaction that
// contains them, and does not notify its master. The master cannot distinguish Redis 7.2 from 7.4. So unless a replica
// has announced a later version, these commands are sent after their transaction. An old replica then lacks only the
// expiry times, and gets HDEL when the fields expire.

// fieldExpiry is a translator's state for these commands.
type fieldExpiry struct {
	isAnnounced bool                           // the replica is known to support hash field expiry
	warn        func()                         // called before the first expiry command unless isAnnounced is set; may be nil
	deferred    map[clientKey]map[string]int64 // the expiry times to send after the transaction; 0: none
}

// clientKey is a key as the replica names it.
type clientKey struct {
	db   int
	name string
}

// AnnounceFieldExpiry records that the replica supports hash field expiry. Call it before the Feed is used.
func (f *Feed) AnnounceFieldExpiry() { f.isAnnounced = true }

// OnDoubtfulFieldExpiry sets a callback that runs once, when a field's expiry time is first sent to a replica that may
// not support it.
func (f *Feed) OnDoubtfulFieldExpiry(warn func()) { f.warn = warn }

// expireField sets a field's expiry time, or removes it if atMS is 0.
func (t *translator) expireField(db int, name, field []byte, atMS int64) {
	if t.isAnnounced {
		t.writeFieldExpiry(db, name, field, atMS)
		return
	}
	if t.warn != nil {
		t.warn()
		t.warn = nil
	}
	if t.deferred == nil {
		t.deferred = map[clientKey]map[string]int64{}
	}
	k := clientKey{db, string(name)}
	if t.deferred[k] == nil {
		t.deferred[k] = map[string]int64{}
	}
	t.deferred[k][string(field)] = atMS
}

func (t *translator) writeFieldExpiry(db int, name, field []byte, atMS int64) {
	if atMS == 0 {
		t.command(db, "HPERSIST", name, []byte("FIELDS"), number(1), field)
	} else {
		t.command(db, "HPEXPIREAT", name, number(atMS), []byte("FIELDS"), number(1), field)
	}
}

// writeDeferred writes the expiry times that were deferred until the end of the transaction.
func (t *translator) writeDeferred() {
	for k, fields := range t.deferred {
		for field, atMS := range fields {
			t.writeFieldExpiry(k.db, []byte(k.name), []byte(field), atMS)
		}
	}
	t.deferred = nil
}

// sendTimedHash uses ordinary commands to send a whole hash that has expiring fields, because Redis and Valkey reject
// each other's RESTORE payloads for such a hash.
func (t *translator) sendTimedHash(db int, name []byte, v *object.View) {
	t.begin()
	defer t.end()
	t.command(db, "DEL", name)
	h := v.Hash()
	for i := h.All(); i.Next(); {
		t.collect(db, "HSET", name, bytes.Clone(i.Key()), bytes.Clone(i.Value()))
	}
	for i := h.All(); i.Next(); {
		if atMS := h.ExpiresAtMS(i.Key()); atMS != 0 {
			t.expireField(db, name, i.Key(), atMS)
		}
	}
	if v.ExpiresAtMS != 0 {
		t.command(db, "PEXPIREAT", name, number(v.ExpiresAtMS))
	}
}
