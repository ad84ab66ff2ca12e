package keytables

import (
	"fmt"
	"time"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/virtual"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
)

// Schema is the database's name.
const Schema = "panda"

const (
	items = "CREATE TABLE items (`key` VARBINARY(250) NOT NULL, value LONGBLOB, flags INT UNSIGNED NOT NULL, cas BIGINT UNSIGNED NOT NULL," +
		" expires DATETIME, bytes BIGINT NOT NULL)"
	keys = "CREATE TABLE `keys` (`key` VARBINARY(16000) NOT NULL, db SMALLINT UNSIGNED NOT NULL, type VARCHAR(6) NOT NULL, value LONGBLOB," +
		" length BIGINT NOT NULL, expires DATETIME)"
)

const (
	buckets = 64   // hash buckets that a scan reads for each batch of rows
	yearMax = 9999 // of a DATETIME; a key can expire later
)

// A Keyspace gives access to a node's keys and to those of other nodes.
type Keyspace struct {
	Store     *slab.Store
	Objects   *object.Shared
	Databases int     // the number of Redis databases; 0 if Redis is not served
	Cluster   Cluster // nil: the node cannot join a cluster

	MayRead func(onlyItems bool) error // called before each scan; nil: SQL's privileges alone decide
}

// Tables returns the virtual database that contains the key tables.
func (k *Keyspace) Tables() (*virtual.Schema, error) {
	tables := []virtual.Table{{Definition: items, Read: func(key []byte, wanted func(int) bool) virtual.Reader {
		return k.newReader(request{Items: true, Single: key != nil, Key: key, Values: wanted(1)})
	}}}
	if k.Databases > 0 {
		tables = append(tables, virtual.Table{Definition: keys, Read: func(key []byte, wanted func(int) bool) virtual.Reader {
			return k.newReader(request{Single: key != nil, Key: key, Values: wanted(3), Databases: k.Databases})
		}})
	}
	return virtual.New(Schema, tables...)
}

// A request asks for the next rows of a scan. It travels between nodes as JSON.
type request struct {
	Items     bool   `json:"items"`  // panda.items; otherwise panda.keys
	Single    bool   `json:"single"` // only the rows of Key
	Key       []byte `json:"key"`
	Values    bool   `json:"values"`
	Databases int    `json:"databases"`
	Cursor    uint64 `json:"cursor"`
	Slots     []byte `json:"slots"` // a bitmap of the slots to read; nil: all
}

// A row is a row of either table.
type row struct {
	Key       []byte `json:"k"`
	Value     []byte `json:"v"` // nil: NULL
	Length    int    `json:"n"`
	ExpiresMS int64  `json:"e,omitempty"`
	DB        uint16 `json:"d,omitempty"`
	Type      string `json:"t,omitempty"`
	Flags     uint32 `json:"f,omitempty"`
	CAS       uint64 `json:"c,omitempty"`
}

func (r *row) addTo(add func(cells ...values.Value), item bool) {
	var value, expires values.Value
	if r.Value != nil {
		value = values.OfString(r.Value)
	}
	if r.ExpiresMS != 0 {
		at := time.UnixMilli(r.ExpiresMS)
		if at.Year() > yearMax {
			at = time.Date(yearMax, time.December, 31, 23, 59, 59, 0, at.Location())
		}
		m := values.TemporalOf(at)
		expires = values.OfDateTime(&m)
	}
	key, length := values.OfString(r.Key), values.OfInt(int64(r.Length))
	if item {
		add(key, value, values.OfUint(uint64(r.Flags)), values.OfUint(r.CAS), expires, length)
	} else {
		add(key, values.OfInt(int64(r.DB)), values.OfString([]byte(r.Type)), value, length, expires)
	}
}

// scan calls the callback `each` for the next batch of this node's rows, under their shard's lock, and advances the
// cursor.
func (k *Keyspace) scan(q *request, each func(row)) (more bool, err error) {
	scanTable := k.scanKeys
	if q.Items {
		scanTable = k.scanItems
	}
	more = scanTable(q, func(r row, readErr error) {
		if readErr == nil {
			each(r)
		} else if readErr != slab.ErrLost { // a value that flash has dropped is an evicted key
			err = fmt.Errorf("key %.100q: %w", r.Key, readErr)
		}
	})
	return more, err
}

func (k *Keyspace) scanKeys(q *request, each func(row, error)) (more bool) {
	show := func(v *object.View) bool {
		if q.includes(v.Name) {
			r := row{Key: append([]byte{}, v.Name...), DB: v.DB, Type: v.Type.String(), Length: v.Len(), ExpiresMS: v.ExpiresAtMS}
			var err error
			if q.Values && v.Type == object.TypeString {
				r.Value, err = v.ReadString([]byte{})
			} else if q.Values {
				r.Value = contentOf(v)
			}
			each(r, err)
		}
		return true
	}
	walker := object.NewWalker(k.Store, k.Objects)
	if q.Single {
		walker.Find(q.Key, q.Databases, k.Store.NowMS(), show)
		return false
	}
	walker.Seek(q.Cursor)
	more = !walker.Next(k.Store.NowMS(), buckets, false, show)
	q.Cursor = walker.Cursor()
	return more
}

func (k *Keyspace) scanItems(q *request, each func(row, error)) (more bool) {
	show := func(it slab.Item) {
		if !k.Store.CacheSees(it.DB(), it.Evictable()) || it.IsObject() || !q.includes(it.Key()) {
			return
		}
		r := row{Key: append([]byte{}, it.Key()...), Flags: it.Flags(), CAS: it.CAS(), Length: it.ValueLen(), ExpiresMS: it.ExpiresAtMS()}
		var err error
		if q.Values {
			r.Value, err = it.ReadValue([]byte{})
		}
		each(r, err)
	}
	if q.Single {
		h := k.Store.Handle(0)
		for _, db := range [...]uint16{0, slab.CacheDB} {
			key := h.Key(db, q.Key)
			h.Look(&key, k.Store.NowMS(), show)
		}
		return false
	}
	cursor := slab.CursorOf(q.Cursor)
	more = !k.Store.Walk(&cursor, k.Store.NowMS(), buckets, func(it slab.Item) bool {
		show(it)
		return true
	})
	q.Cursor = cursor.Number()
	return more
}

// A localReader reads the keys of a node that is in no cluster.
type localReader struct {
	keyspace *Keyspace
	request  request
}

func (r *localReader) Next(add func(cells ...values.Value)) (more bool, err error) {
	if more, err = r.keyspace.scan(&r.request, func(found row) { found.addTo(add, r.request.Items) }); err != nil {
		return false, errno.New(errno.QueryOnForeignDataSource, err.Error())
	}
	return more, nil
}

// A refusal is a reader that fails.
type refusal struct{ err error }

func (r refusal) Next(func(cells ...values.Value)) (more bool, err error) { return false, r.err }
