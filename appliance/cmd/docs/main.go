package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/wire/memcache"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: docs folder")
		os.Exit(2)
	}
	if err := rewriteAll(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "docs:", err)
		os.Exit(1)
	}
}

// documents lists the files with generated parts, each with a function that computes its new contents from the old.
var documents = []struct {
	name  string
	fresh func(text []byte) ([]byte, error)
}{
	{"docs/commands.md", func(text []byte) ([]byte, error) {
		return replacePart(text, "commands", []byte(memcache.SupportTable()))
	}},
	{"docs/flags.md", func(text []byte) ([]byte, error) { return replacePart(text, "flags", config.AppendMarkdown(nil)) }},
	{"docs/options.md", func(text []byte) ([]byte, error) {
		text, err := replacePart(text, "mysqld", mysqld.Support.AppendMarkdown(nil))
		if err != nil {
			return nil, err
		}
		return replacePart(text, "redis-server", conf.Support.AppendMarkdown(nil))
	}},
	{"docs/settings.md", func([]byte) ([]byte, error) { return config.AppendSettings(nil), nil }},
}

// rewriteAll brings all documents of the folder up to date.
func rewriteAll(folder string) error {
	for _, d := range documents {
		name := filepath.Join(folder, d.name)
		text, err := os.ReadFile(name)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		fresh, err := d.fresh(text)
		if err != nil {
			return err
		}
		if bytes.Equal(fresh, text) {
			continue
		}
		if err := os.WriteFile(name, fresh, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// replacePart puts `part` between the two comments that name it.
func replacePart(text []byte, name string, part []byte) ([]byte, error) {
	head := []byte("<!-- generated: " + name + " (make gen) -->\n")
	tail := []byte("<!-- end of " + name + " -->\n")
	before, rest, opened := bytes.Cut(text, head)
	_, after, closed := bytes.Cut(rest, tail)
	if !opened || !closed {
		return nil, fmt.Errorf("no generated part %q", name)
	}
	return bytes.Join([][]byte{before, head, part, tail, after}, nil), nil
}
