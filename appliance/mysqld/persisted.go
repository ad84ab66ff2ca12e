package mysqld

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// persistedFile, in the data directory, holds the values of SET PERSIST. Like my.cnf, it is not part of a backup.
const persistedFile = "mysqld-auto.cnf"

// queryLogFiles are set after the logs are open, so that they get the checks for a name that a client chose.
var queryLogFiles = []string{"general_log_file", "slow_query_log_file"}

// readPersisted returns the values of SET PERSIST. A replica has none.
func (c *Config) readPersisted(dir *datadir.Dir) (*variables.Persisted, error) {
	if dir.IsReplica() || !dir.Personality().HasNewerVariables() {
		return nil, nil
	}
	path := filepath.Join(c.DataDir, persistedFile)
	p, err := variables.ReadPersisted(path)
	c.eachPersisted(p, func(name, value string) {
		if !variables.IsPersistable(name) {
			err = fmt.Errorf("%s cannot be persisted", name)
		} else if _, invalid := variables.Normalize(name, value); invalid != nil {
			err = invalid
		}
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w; repair or remove the file", path, err)
	}
	return p, nil
}

func (c *Config) eachPersisted(p *variables.Persisted, f func(name, value string)) {
	if loads, _ := c.text("persisted_globals_load"); loads != "OFF" {
		p.Each(f)
	}
}

// applyPersisted sets either the queryLogFiles, or all other variables.
func (c *Config) applyPersisted(g *variables.Global, p *variables.Persisted, logFiles bool) (err error) {
	c.eachPersisted(p, func(name, value string) {
		if slices.Contains(queryLogFiles, name) == logFiles && g.Text(name) != "DISABLED" { // SET cannot enable that scheduler
			err = cmp.Or(err, g.Configure(name, value))
		}
	})
	return err
}

// PersistedNames returns the variables of SET PERSIST, if the node serves its own data directory.
func (s *Service) PersistedNames() (names []string) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.own != nil {
		p, _ := s.config.readPersisted(s.own.dir) // the server has read the same file at its start
		s.config.eachPersisted(p, func(name, _ string) { names = append(names, name) })
	}
	return names
}
