package variables

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/internal/durable"
)

// A Persisted is the file that holds the values of SET PERSIST. It is safe for concurrent use.
type Persisted struct {
	path   string
	mu     sync.Mutex
	values []persistedValue // in the order in which they were set, because some variables share a setting
}

type persistedValue struct{ Name, Value string }

// ReadPersisted reads the file, which may be missing.
func ReadPersisted(path string) (*Persisted, error) {
	p := &Persisted{path: path}
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return p, nil
	} else if err == nil && info.Mode().Perm()&0o002 != 0 { // as SELECT … INTO OUTFILE leaves it
		return nil, errors.New("every user may write the file")
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return p, json.Unmarshal(text, &p.values)
}

// Each calls f with each variable, and its value as an option would give it. p may be nil.
func (p *Persisted) Each(f func(name, value string)) {
	if p == nil {
		return
	}
	p.mu.Lock()
	all := p.values
	p.mu.Unlock()
	for _, v := range all {
		f(v.Name, v.Value)
	}
}

// Store durably records a change of a global value, which need not be applied.
func (p *Persisted) Store(g *Global, c *Change) error {
	v := persistedValue{c.WrittenName(), g.kindOf(c.index).format(mergeSetting(c.index, g.get(c.index), c.value))}
	if NewGlobalFor(g.personality, nil).Configure(v.Name, v.Value) != nil { // the next start would fail
		return wrongValue(&sysVars[c.index], v.Value)
	}
	_, err := p.replace(v.Name, v)
	return err
}

// Remove durably removes a variable, or all variables if the name is empty.
func (p *Persisted) Remove(name string) (found bool, err error) { return p.replace(name) }

func (p *Persisted) replace(name string, with ...persistedValue) (found bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	next := slices.DeleteFunc(slices.Clone(p.values), func(v persistedValue) bool { return name == "" || v.Name == name })
	found, next = len(next) < len(p.values), append(next, with...)
	text, err := json.MarshalIndent(next, "", "\t")
	if err == nil {
		err = durable.WriteFile(p.path, append(text, '\n'), 0o600)
	}
	if err == nil {
		p.values = next
	}
	return found, err
}

// IsPersistable reports whether SET PERSIST may store a variable. It excludes those that hold the state of replication.
func IsPersistable(name string) bool {
	return IsSettable(name) && IsOption(name) && name != "gtid_purged" && !strings.HasSuffix(name, "_skip_counter")
}
