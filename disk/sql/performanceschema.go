package sql

import (
	"maps"
	"slices"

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
