package mysqld

import (
	"errors"
	"fmt"
	"os"
	"regexp"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/internal/textfile"
)

// changesDialect matches the SET statements that may change how later statements are parsed.
var changesDialect = regexp.MustCompile(`(?i)sql_mode|names|char`)

func readInitFile(name string) ([]byte, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return textfile.Decode(text)
}

// initFileError adds the file's name to an error. A file without statements is valid.
func (c *Config) initFileError(err error) error {
	if sqlErr := (*errno.Error)(nil); err == nil || errors.As(err, &sqlErr) && sqlErr.Code == errno.EmptyQuery {
		return nil
	}
	return fmt.Errorf("init-file %s: %w", c.InitFile, err)
}

// CheckInitFile parses the statements of --init-file without running them. It stops after a statement that may change
// the SQL mode or the character set.
func (c *Config) CheckInitFile() error {
	if c.InitFile == "" {
		return nil
	}
	g := variables.NewGlobal(nil)
	if err := c.clone().configure(g); err != nil {
		return err
	}
	session := g.NewSession(0)
	dialect := programs.ParserOptions(session.Mode, session.Client)
	dialect.NoPlaceholders = true
	text, err := readInitFile(c.InitFile)
	for err == nil && !parser.IsBlank(text) {
		statement, rest, failure := parser.Parse(text, dialect)
		if _, isSet := statement.(*ast.SetStatement); isSet && changesDialect.Match(text[:len(text)-len(rest)]) {
			rest = nil
		}
		text, err = rest, failure
	}
	return c.initFileError(err)
}

// runInitFile runs the statements of --init-file up to the first error. In an upgrade, that error does not stop the
// server, because the previous process can no longer serve. The variables that the file set there then keep their values.
func (m *Server) runInitFile(c *Config) error {
	if c.InitFile == "" {
		return nil
	}
	defer m.recordAssignments(&m.initialized)()
	text, err := readInitFile(c.InitFile)
	if err == nil {
		err = m.engine.runAlone(text)
	}
	if err = c.initFileError(err); err == nil || c.InitFileFailed == nil {
		return err
	}
	m.assignCarried(c.InitVariables, variables.Exists, &m.initialized)
	c.InitFileFailed(err)
	return nil
}
