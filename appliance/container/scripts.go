package container

import (
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/pandabeardb/panda/appliance/sqlshell"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

const scriptFolder = "/docker-entrypoint-initdb.d"

// decoders has the endings of the scripts that run.
var decoders = map[string]func(io.Reader) (io.ReadCloser, error){
	".sql":     func(r io.Reader) (io.ReadCloser, error) { return io.NopCloser(r), nil },
	".sql.gz":  func(r io.Reader) (io.ReadCloser, error) { return gzip.NewReader(r) },
	".sql.bz2": func(r io.Reader) (io.ReadCloser, error) { return io.NopCloser(bzip2.NewReader(r)), nil },
	".sql.zst": func(r io.Reader) (io.ReadCloser, error) {
		d, err := zstd.NewReader(r)
		if err != nil {
			return nil, err
		}
		return d.IOReadCloser(), nil
	},
}

// refusals has the other endings that the official image runs.
var refusals = map[string]string{
	".sh":     "the image has no shell; put the statements into a .sql file",
	".sql.xz": "xz is not supported; use gzip, bzip2 or zstd",
}

// ending returns the part of a name that decoders and refusals use.
func ending(name string) string {
	last := filepath.Ext(name)
	if filepath.Ext(strings.TrimSuffix(name, last)) == ".sql" && last != ".sql" && last != ".sh" {
		return ".sql" + last
	}
	return last
}

// findScripts returns the scripts of a folder in the order of their names.
func (e *Entry) findScripts(folder string) (scripts []string, err error) {
	names, err := listFiles(folder)
	for _, name := range names {
		name = filepath.Join(folder, name)
		if reason := refusals[ending(name)]; reason != "" {
			err = errors.Join(err, fmt.Errorf("%s: %s", name, reason))
		} else if decoders[ending(name)] == nil {
			e.Log.Warn("this file is not a script, and is skipped", "file", name)
		} else {
			scripts = append(scripts, name)
		}
	}
	return scripts, err
}

const parseError = 1064

func runScript(conn *client.Conn, name string, out io.Writer) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	text, err := decoders[ending(name)](f)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	defer text.Close()
	shell := sqlshell.New(conn, out, "table")
	shell.Warnings = out
	err = shell.Run(text)
	var refusal *client.Error
	switch {
	case err == nil || errors.Is(err, sqlshell.ErrQuit):
		return nil
	case !errors.As(err, &refusal):
		return fmt.Errorf("%s: %w", name, err)
	case refusal.Code == parseError: // the message quotes the script, which may have passwords
		err = errors.New("syntax error")
	}
	return fmt.Errorf("%s: the statement that ends at line %d: %w", name, shell.LastLine(), err)
}
