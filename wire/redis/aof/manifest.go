package aof

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// Files reads a Redis 7 manifest, and returns the names of the append-only files in the order in
// which they are to be loaded.
func Files(manifest []byte) (names []string, err error) {
	if len(manifest) == 0 {
		return nil, errors.New("aof: the manifest is empty")
	}
	for line := range bytes.Lines(manifest) {
		line = bytes.TrimSpace(line)
		if len(line) == 0 || line[0] == '#' {
			continue
		}
		words, ok := resp.AppendWords(nil, line)
		if !ok || len(words) < 6 || len(words)%2 != 0 {
			return nil, fmt.Errorf("%w: %.100q in the manifest", ErrDamaged, line)
		}
		name, kind := "", ""
		for i := 0; i < len(words); i += 2 {
			switch string(words[i]) {
			case "file":
				name = string(words[i+1])
			case "type":
				kind = string(words[i+1])
			}
		}
		switch {
		case name == "" || strings.Contains(name, "/") || kind == "":
			return nil, fmt.Errorf("%w: %.100q in the manifest", ErrDamaged, line)
		case kind == "b":
			names = slices.Insert(names, 0, name)
		case kind != "h": // type h marks a superseded file
			names = append(names, name)
		}
	}
	return names, nil
}
