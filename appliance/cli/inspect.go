package cli

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/disk/dio"
)

// newInspect returns `panda inspect`, which has a subcommand for each kind of file.
func newInspect(code *int, stderr io.Writer) *cobra.Command {
	c := &cobra.Command{
		Use:   "inspect",
		Short: "Show the contents of the files in a data folder, and report damage",
		Args:  cobra.NoArgs,
		RunE:  func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newInspectLog(code, stderr), newInspectSnapshot(code, stderr))
	c.AddCommand(newInspectMySQL(code, stderr)...)
	return c
}

// inspectOptions are the flags of all inspect subcommands.
type inspectOptions struct {
	json    bool
	values  bool
	summary bool // of a log
}

func (o *inspectOptions) flags(c *cobra.Command) {
	f := c.Flags()
	f.BoolVar(&o.json, "json", false, "print JSON, one object per line")
	f.BoolVar(&o.values, "values", false, "print values instead of only their lengths")
}

// openInspected opens the folder of a path. If the path is a file, openInspected also returns the file's name.
func openInspected(path string) (disk dio.FS, name string, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, "", err
	}
	if !info.IsDir() {
		path, name = filepath.Split(path)
	}
	if path == "" {
		path = "."
	}
	disk, err = dio.ReadOnlyFolder(path)
	return disk, name, err
}

// A lister prints lines, or JSON.
type lister struct {
	out   *bufio.Writer
	lines *json.Encoder // nil: text
}

func (o *inspectOptions) lister(w io.Writer) *lister {
	l := &lister{out: bufio.NewWriterSize(w, 64<<10)}
	if o.json {
		l.lines = json.NewEncoder(l.out)
		l.lines.SetEscapeHTML(false)
	}
	return l
}

// print prints either the object, as a line of JSON, or the text.
func (l *lister) print(object any, format string, args ...any) {
	if l.lines != nil {
		if object != nil { // otherwise the line exists only in text output
			l.lines.Encode(object) // the buffered writer reports any error when it is flushed
		}
		return
	}
	fmt.Fprintf(l.out, format+"\n", args...)
}

func (l *lister) flush() error { return l.out.Flush() }

// quoted returns bytes as text if JSON can represent them, and otherwise with Go's escapes.
func quoted(b []byte) string {
	if utf8.Valid(b) {
		return string(b)
	}
	text := strconv.QuoteToASCII(string(b))
	return text[1 : len(text)-1]
}
