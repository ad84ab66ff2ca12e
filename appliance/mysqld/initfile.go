package mysqld

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/internal/textfile"
)

// changesDialect matches the SET statements that may change how later statements are parsed.
var changesDialect = regexp.MustCompile(`(?i)sql_mode|names|char`)

// errSyntax replaces the parser's message, which quotes the file. Init files often have passwords.
var errSyntax = errors.New("syntax error")

func hasCode(err error, code errno.Code) bool {
	var sqlErr *errno.Error
	return errors.As(err, &sqlErr) && sqlErr.Code == code
}

// locateSyntaxError converts the parser's error for the statement that follows the text `before`.
func locateSyntaxError(err error, before []byte) error {
	message := err.Error()
	line, _ := strconv.Atoi(message[strings.LastIndexByte(message, ' ')+1:]) // the message ends with the line number within the statement
	return fmt.Errorf("%w at line %d", errSyntax, bytes.Count(before, []byte("\n"))+max(line, 1))
}

func readInitFile(name string) ([]byte, error) {
	read := os.ReadFile
	if configfiles.IsStream(name) {
		read = configfiles.ReadCurrent
	}
	text, err := read(name)
	if err != nil {
		return nil, err
	}
	return textfile.Decode(text)
}

// initFileError adds the file's name to an error. A file without statements is valid.
func (c *Config) initFileError(err error) error {
	if err == nil || hasCode(err, errno.EmptyQuery) {
		return nil
	}
	return fmt.Errorf("init-file %s: %w", c.InitFile, err)
}

// CheckInitFile parses the statements of --init-file without running them. It refuses a named pipe, because an upgrade
// would wait for a writer while no process serves.
func (c *Config) CheckInitFile() error {
	if c.InitFile == "" {
		return nil
	}
	if configfiles.IsPipe(c.InitFile) && !configfiles.IsStream(c.InitFile) {
		return c.initFileError(errors.New("an upgrade cannot read a named pipe again; replace it with a regular file"))
	}
	text, err := readInitFile(c.InitFile)
	if err != nil {
		return c.initFileError(err)
	}
	return c.checkInitSyntax(text)
}

// checkInitSyntax stops after a statement that may change the SQL mode or the character set.
func (c *Config) checkInitSyntax(whole []byte) (err error) {
	g := c.defaultVariables()
	if err := c.clone().configure(g); err != nil {
		return err
	}
	session := g.NewSession(0)
	dialect := programs.ParserOptions(session.Mode, session.Client)
	dialect.NoPlaceholders, dialect.Personality = true, c.personality
	for text := whole; err == nil && !parser.IsBlank(text); {
		text = bytes.TrimLeft(text, " \t\r\n")
		statement, rest, failure := parser.Parse(text, dialect)
		if hasCode(failure, errno.ParseError) {
			failure = locateSyntaxError(failure, whole[:bytes.LastIndex(whole, text)])
		}
		if _, isSet := statement.(*ast.SetStatement); isSet && changesDialect.Match(text[:len(text)-len(rest)]) {
			rest = nil
		}
		text, err = rest, failure
	}
	return c.initFileError(err)
}

// runInitFile runs the statements of --init-file up to the first error. In an upgrade, that error does not stop the
// server, because the previous process can no longer serve. In that case, variables keep the values that the file gave
// them in the previous process.
func (m *Server) runInitFile(c *Config) error {
	if c.InitFile == "" {
		return nil
	}
	defer m.recordAssignments(&m.initialized)()
	text, err := readInitFile(c.InitFile)
	if err == nil {
		err = m.engine.runAlone(text)
	}
	if err = c.initFileError(err); hasCode(err, errno.ParseError) {
		err = cmp.Or(c.checkInitSyntax(text), c.initFileError(errSyntax)) // the check may find the line
	}
	if err == nil || c.InitFileFailed == nil {
		return err
	}
	m.assignCarried(c.InitVariables, variables.Exists, &m.initialized)
	c.InitFileFailed(err)
	return nil
}
