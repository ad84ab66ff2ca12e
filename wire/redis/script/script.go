package script

import (
	"crypto/sha1"
	"encoding/hex"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/wire/redis/lua"
)

// A Script is a compiled script. Its code is immutable.
type Script struct {
	SHA    string
	Text   string
	Flags  Flags
	KeyUse KeyUse

	chunk *lua.Chunk

	used, evicted atomic.Bool // see Scripts.makeRoom
}

// Flags holds the flags that a script declares in its shebang line.
type Flags struct {
	Given      bool // the script has a shebang line
	NoWrites   bool
	AllowOOM   bool
	AllowStale bool
	NoCluster  bool
	CrossSlots bool
}

// set sets a flag by name. It returns false if the name is unknown.
func (f *Flags) set(name string) bool {
	switch name {
	case "no-writes":
		f.NoWrites = true
	case "allow-oom":
		f.AllowOOM = true
	case "allow-stale":
		f.AllowStale = true
	case "no-cluster":
		f.NoCluster = true
	case "allow-cross-slot-keys":
		f.CrossSlots = true
	default:
		return false
	}
	return true
}

// Names returns the flags that are set, as FUNCTION LIST shows them.
func (f Flags) Names() (names []string) {
	for _, n := range []struct {
		set  bool
		name string
	}{{f.NoWrites, "no-writes"}, {f.AllowOOM, "allow-oom"}, {f.AllowStale, "allow-stale"}, {f.NoCluster, "no-cluster"}, {f.CrossSlots, "allow-cross-slot-keys"}} {
		if n.set {
			names = append(names, n.name)
		}
	}
	return names
}

const (
	sourceName    = "@user_script"
	functionsName = "@user_function"
)

// Compile compiles a script, including its shebang line.
func Compile(text string) (*Script, error) {
	s := &Script{SHA: string(appendSHA(nil, []byte(text))), Text: text}
	body := text
	if strings.HasPrefix(text, "#!") {
		line, rest, _ := strings.Cut(text, "\n")
		if err := s.parseFirstLine(line); err != nil {
			return nil, err
		}
		body = "\n" + rest
	}
	chunk, err := lua.Compile(body, sourceName)
	if err != nil {
		return nil, errorText("ERR Error compiling script (new function): " + err.Error())
	}
	s.chunk, s.KeyUse.trace = chunk, chunk.Trace
	return s, nil
}

// errorText is an error whose text is sent to the client unchanged.
type errorText string

func (t errorText) Error() string { return string(t) }

func (s *Script) parseFirstLine(line string) error {
	words := strings.Fields(line)
	if words[0] != "#!lua" {
		return errorText("ERR Unexpected engine in script shebang: " + words[0])
	}
	s.Flags.Given = true
	for _, word := range words[1:] {
		list, ok := strings.CutPrefix(word, "flags=")
		if !ok {
			return errorText("ERR Unknown lua shebang option: " + word)
		}
		for name := range strings.SplitSeq(list, ",") {
			if name != "" && !s.Flags.set(name) {
				return errorText("ERR Unexpected flag in script shebang: " + name)
			}
		}
	}
	return nil
}

// appendSHA appends the SHA-1 of a text in hexadecimal.
func appendSHA(dst, text []byte) []byte {
	sum := sha1.Sum(text)
	return hex.AppendEncode(dst, sum[:])
}

// evalScriptsMax limits the cached scripts that came only from EVAL. A client that embeds values in a script's text
// creates new scripts without end. A client whose script was evicted gets NOSCRIPT and sends it again.
const evalScriptsMax = 500

// Scripts is a server's cache of compiled scripts. SCRIPT FLUSH empties it.
type Scripts struct {
	mu        sync.RWMutex
	byText    map[string]*Script
	bySHA     map[string]*Script
	evictable []*Script // the scripts from EVAL, oldest first
	bytes     int

	evicted atomic.Int64
	flushes atomic.Int64 // see Machine.Tidy
}

// Load is Get for SCRIPT LOAD: the script stays until Flush.
func (x *Scripts) Load(text []byte) (*Script, error) { return x.get(text, true) }

// Get returns the cached script with this text, and compiles it if necessary.
func (x *Scripts) Get(text []byte) (*Script, error) { return x.get(text, false) }

func (x *Scripts) get(text []byte, keep bool) (s *Script, err error) {
	if s = x.findText(text); s != nil && !keep {
		s.noteUse()
		return s, nil
	}
	if s == nil {
		if s, err = Compile(string(text)); err != nil {
			return nil, err
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if have := x.byText[s.Text]; have != nil {
		if keep {
			x.evictable = slices.DeleteFunc(x.evictable, func(s *Script) bool { return s == have })
		}
		return have, nil
	}
	if x.byText == nil {
		x.byText, x.bySHA = map[string]*Script{}, map[string]*Script{}
	}
	if !keep {
		x.makeRoom()
		x.evictable = append(x.evictable, s)
	}
	s.evicted.Store(false)
	x.byText[s.Text], x.bySHA[s.SHA] = s, s
	x.bytes += len(text)
	return s, nil
}

// makeRoom evicts the oldest script that has not run since makeRoom last examined it.
func (x *Scripts) makeRoom() {
	for spared := 0; len(x.evictable) >= evalScriptsMax; spared++ {
		s := x.evictable[0]
		x.evictable[0], x.evictable = nil, x.evictable[1:]
		if s.used.Swap(false) && spared < evalScriptsMax {
			x.evictable = append(x.evictable, s)
			continue
		}
		s.evicted.Store(true)
		delete(x.byText, s.Text)
		delete(x.bySHA, s.SHA)
		x.bytes -= len(s.Text)
		x.evicted.Add(1)
	}
}

// Evicted returns the number of evicted scripts.
func (x *Scripts) Evicted() int64 { return x.evicted.Load() }

func (s *Script) noteUse() {
	if !s.used.Load() {
		s.used.Store(true)
	}
}

func (x *Scripts) findText(text []byte) *Script {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.byText[string(text)]
}

// Find returns the script with the given SHA, in any letter case, or nil.
func (x *Scripts) Find(sha []byte) *Script {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if s := x.bySHA[string(sha)]; s != nil {
		return s
	}
	return x.bySHA[strings.ToLower(string(sha))]
}

// Flush removes all scripts.
func (x *Scripts) Flush() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.byText, x.bySHA, x.evictable, x.bytes = nil, nil, nil, 0
	x.flushes.Add(1)
}

// Flushes returns the number of calls of Flush.
func (x *Scripts) Flushes() int64 { return x.flushes.Load() }

// Size returns the number of scripts and the total length of their texts.
func (x *Scripts) Size() (count, bytes int) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return len(x.bySHA), x.bytes
}
