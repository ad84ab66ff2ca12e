package memcache

import (
	"encoding/base64"
	"encoding/binary"
	"errors"

	"github.com/pandabeardb/panda/slab"
)

// If Redis's keys require a login and memcache clients have not logged in, memcache clients use a separate database
// (slab.CacheDB). flush_all then invalidates only the items in that database. The command does so with flush marks,
// which are persisted with the protocol's state.

const (
	stateCacheMarks = "cache_marks" // slab.Store.CacheMarks: varints in base64
	stateCacheDB    = "cache_db"    // present if slab.CacheDB may have items
)

// The method `separate` reports whether the current client is isolated from Redis's keys.
func (w *worker) separate() bool { return w.DB == slab.CacheDB }

// The method `sees` reports whether an item may appear in this protocol's listings.
func (w *worker) sees(it slab.Item) bool {
	return w.server.env.Store.CacheSees(it.DB(), it.Evictable())
}

// cacheMarksText encodes the store's marks, or returns "" if there are none.
func (s *Server) cacheMarksText() string {
	var b []byte
	for _, seq := range s.env.Store.CacheMarks() {
		b = binary.AppendUvarint(b, seq)
	}
	return base64.StdEncoding.EncodeToString(b)
}

func (s *Server) restoreCacheMarks(text string) error {
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return err
	}
	var marks []uint64
	for len(b) > 0 {
		seq, n := binary.Uvarint(b)
		if n <= 0 {
			return errors.New("malformed varint")
		}
		marks, b = append(marks, seq), b[n:]
	}
	s.env.Store.RestoreCacheMarks(marks)
	return nil
}

// cacheState returns the state of the separate database for a warm restart.
func (s *Server) cacheState() (fields []slab.Field) {
	if _, used := s.env.Store.CacheDatabase(); used {
		fields = append(fields, slab.Field{Name: stateCacheDB, Value: "1"})
	}
	if marks := s.cacheMarksText(); marks != "" {
		fields = append(fields, slab.Field{Name: stateCacheMarks, Value: marks})
	}
	return fields
}

// keepChangedMarks persists the state again if the marks have changed, as they do when a cluster resynchronizes slots.
func (s *Server) keepChangedMarks() {
	if s.keepsState() && s.keptMarks.Load() != s.env.Store.CacheMarkChanges() {
		s.flushing.Lock()
		defer s.flushing.Unlock()
		s.keepState()
	}
}
