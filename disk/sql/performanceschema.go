package sql

import (
	"maps"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// isPerformanceSchema reports whether a database is the generated performance_schema. It hides a folder of that name.
func (s *Server) isPerformanceSchema(schema string) bool {
	return schema == infoschema.PerformanceSchema && s.Personality().HasVariableTables()
}

func (s infoSchemaHost) openPerformanceTable(name string) (*planner.Source, error) {
	if t := s.infoSchema().FindPerformanceTable(name); t != nil {
		return t, nil
	}
	return nil, errno.New(errno.NoSuchTable, infoschema.PerformanceSchema, name)
}

// UserVariables implements infoschema.Server.
func (s infoSchemaHost) UserVariables(each func(connection uint64, name string, value []byte)) {
	for _, name := range slices.Sorted(maps.Keys(s.evalSession.Variables)) {
		var text []byte
		if v := s.evalSession.Variables[name]; !v.IsNull() {
			text = append([]byte{}, v.Text(nil)...)
		}
		each(s.client.ID, name, text)
	}
}

// MetadataLocks implements infoschema.Server, for the visible connections of this server.
func (s infoSchemaHost) MetadataLocks() (all []infoschema.MetadataLock) {
	rights := s.securityContext()
	for _, p := range s.ownProcesses() {
		s.server.mu.Lock()
		other := s.server.sessions[p.ID]
		s.server.mu.Unlock()
		if other == nil {
			continue
		}
		for _, l := range s.server.locks.LocksOf(&other.locks.owner) {
			schema, table, ok := s.server.lockedTable(l.Key)
			if ok && (rights == nil || rights.Global&accounts.Process != 0 || rights.RequireTable(accounts.Select, schema, table) == nil) {
				all = append(all, infoschema.MetadataLock{Connection: p.ID, Schema: schema, Table: table, Mode: l.Mode.String(), Pending: l.Pending})
			}
		}
	}
	return all
}

// lockedTable is the reverse of tableLocks.keyOf. ok is false for the key of any other lock.
func (s *Server) lockedTable(key string) (schema, table string, ok bool) {
	for i, c := range key {
		if c == '.' {
			if exists, _ := s.hasSchema(key[:i]); exists {
				return key[:i], key[i+1:], true
			}
		}
	}
	return "", "", false
}
