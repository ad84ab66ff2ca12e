package sql_test

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/varbin"
)

// oneShard is the Router of a cluster that has only the home shard.
type oneShard struct{ sql.Router }

func (oneShard) Spreads() bool                    { return false }
func (oneShard) Locate(string, bool) sql.Location { return sql.Location{Exists: true} }
func (oneShard) AnnounceWrite() error             { return nil }
func (oneShard) StatementEnded(int) error         { return nil }

// routedServer returns a server whose panics are not turned into errors.
func routedServer(f testing.TB) *sql.Server {
	dir, err := datadir.Open(f.TempDir(), datadir.Options{Write: true, Personality: personality.MySQL84})
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { dir.Close() })
	server, err := sql.Open(dir)
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { server.Close() })
	server.LogPanics(func(cause, stack string) { panic(cause + "\n" + stack) })
	return server
}

func routedSession(t testing.TB, server *sql.Server) (*sql.Session, *sql.Route) {
	s, err := server.Connect(&sql.Client{ID: server.NextID(), User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Collation: 33}, func() {})
	if err != nil {
		t.Fatal(err)
	}
	return s, s.Route(oneShard{}, sql.HomeShard, sql.HomeShard)
}

// addDamaged adds a message as a seed, and for each byte outside its names a variant in which that byte is too large.
func addDamaged(message []byte, add func([]byte)) {
	add(message)
	add(message[:len(message)/2])
	for at, c := range message {
		if c == '_' || 'a' <= c && c <= 'z' {
			continue
		}
		damaged := bytes.Clone(message)
		damaged[at] = 0x7f
		add(damaged)
	}
}

// FuzzImport gives a session an image with any record. If the image is accepted, the session must be able to use its
// state, and its own image must be accepted. No prepared statement may outlive the sessions.
func FuzzImport(f *testing.F) {
	server := routedServer(f)
	s, route := routedSession(f, server)
	for _, statement := range []string{
		"SET @a = 1.5, @b = NOW(3), @c = JSON_ARRAY(1), time_zone = '+01:00', completion_type = 1, lc_time_names = 'de_DE', collation_connection = latin1_bin",
		"PREPARE p FROM 'SELECT 1'", "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE, READ ONLY", "DO 1 + 'x'",
	} {
		if result := sqltest.Run(s, statement); strings.Contains(result, "ERROR") {
			f.Fatal(result)
		}
	}
	image := sql.Image{}
	if err := image.Apply(route.AppendChanges(nil)); err != nil {
		f.Fatal(err)
	}
	s.Close()
	whole := image.AppendEncoded(nil)
	for _, key := range slices.Sorted(maps.Keys(image)) {
		addDamaged(*image[key], func(value []byte) { f.Add(key, value, []byte{}, uint8(len(value))) })
	}
	f.Add("", []byte{}, []byte{}, uint8(0))
	f.Add("x", []byte{}, whole[:9], uint8(0))
	f.Fuzz(func(t *testing.T, key string, value, tail []byte, transaction uint8) {
		s, route := routedSession(t, server)
		other, otherRoute := routedSession(t, server)
		defer func() {
			s.Close()
			other.Close()
			s, _ = routedSession(t, server)
			defer s.Close()
			if count := sqltest.Run(s, "SHOW GLOBAL STATUS LIKE 'Prepared_stmt_count'"); !strings.HasSuffix(strings.TrimSpace(count), "|0") {
				t.Error(count)
			}
		}()
		changed := append(varbin.AppendBytes(varbin.AppendBytes(bytes.Clone(whole), key), value), tail...)
		if err := route.Import(changed, sql.TransactionState(transaction%2)); err != nil {
			if original := image[key]; original != nil && bytes.Equal(*original, value) && len(tail) == 0 {
				t.Fatal(err)
			}
			return
		}
		for _, statement := range []string{"SHOW WARNINGS", "SELECT @a, @b, @c, @a * @b, CONCAT(@b, @c), MONTHNAME(NOW(6))", "EXECUTE p", "SHOW VARIABLES LIKE '%c%'", "BEGIN"} {
			sqltest.Run(s, statement)
		}
		if err := otherRoute.Import(route.AppendChanges(nil), sql.NoTransaction); err != nil {
			t.Fatal(err)
		}
	})
}

func TestImageKeepsConditionItems(t *testing.T) {
	server := routedServer(t)
	s, route := routedSession(t, server)
	other, otherRoute := routedSession(t, server)
	defer s.Close()
	defer other.Close()
	sqltest.Run(s, "SIGNAL SQLSTATE '45001' SET TABLE_NAME = 'tt', CONSTRAINT_NAME = 'cc'")
	if err := otherRoute.Import(route.AppendChanges(nil), sql.NoTransaction); err != nil {
		t.Fatal(err)
	}
	sqltest.Run(other, "GET DIAGNOSTICS CONDITION 1 @t = TABLE_NAME, @o = CLASS_ORIGIN, @c = CONSTRAINT_NAME")
	if items := sqltest.Run(other, "SELECT @t, @o, @c"); !strings.Contains(items, "tt||cc") {
		t.Error(items)
	}
}

// FuzzShared applies any state that the shards share. A state that is refused must change nothing, and the variables of
// one that is accepted must be printable.
func FuzzShared(f *testing.F) {
	server := routedServer(f)
	initial := server.SharedAfter(sql.SharedChanges{})
	f.Add(server.SharedForOthers())
	addDamaged([]byte("\x02\x0fcompletion_type\x01\x00\x10sort_buffer_size\x80\x80\x04\x00\x00"), func(state []byte) { f.Add(state) })
	s, _ := routedSession(f, server)
	f.Cleanup(s.Close)
	f.Fuzz(func(t *testing.T, state []byte) {
		if err := server.ApplyShared(initial); err != nil {
			t.Fatal(err)
		}
		if server.ApplyShared(state) != nil {
			state = initial
		}
		if !bytes.Equal(server.Shared(), state) {
			t.Fatalf("the state is %q, want %q", server.Shared(), state)
		}
		if result := sqltest.Run(s, "SHOW GLOBAL VARIABLES"); strings.HasPrefix(result, "ERROR") {
			t.Fatal(result)
		}
	})
}
