package redis

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// clientFilter selects the clients that CLIENT KILL or CLIENT LIST acts on. It supports the filters of both Redis and
// Valkey.
type clientFilter struct {
	tests         map[string]func(*session) bool // by filter name; a repeated filter replaces the earlier one, except that IDs accumulate
	ids, otherIDs []int64
	sparesOwn     bool // SKIPME
}

func (f *clientFilter) matches(s, own *session) bool {
	for name, test := range f.tests {
		if test(s) == strings.HasPrefix(name, "not-") {
			return false
		}
	}
	return !f.sparesOwn || s != own
}

// clientTexts are the filters that compare strings.
var clientTexts = map[string]func(*session) string{
	"addr":     (*session).address,
	"laddr":    (*session).localAddress,
	"type":     (*session).kind,
	"user":     func(s *session) string { return s.shown.userText() },
	"name":     func(s *session) string { return s.shown.nameText() },
	"lib-name": func(s *session) string { return textOf(&s.shown.libraryName) },
	"lib-ver":  func(s *session) string { return textOf(&s.shown.libraryVersion) },
	"ip": func(s *session) string {
		at, _ := netip.ParseAddrPort(s.peer.Remote) // a Unix socket has no address
		return at.Addr().String()
	},
}

// clientFlagLetters are the flags that Redis and Valkey show in CLIENT LIST.
const clientFlagLetters = "OSMPxbtRBdcuAUreTIiEN"

// parse reads the filters after the subcommand. It returns false after writing an error.
func (f *clientFilter) parse(c *command.Call) bool {
	f.tests = map[string]func(*session) bool{}
	for i := 2; i < len(c.Args); {
		if i+1 == len(c.Args) {
			c.Syntax()
			return false
		}
		if c.Is(i, "skipme") && (c.Is(i+1, "yes") || c.Is(i+1, "no")) {
			f.sparesOwn, i = c.Is(i+1, "yes"), i+2
			continue
		}
		name := strings.ToLower(c.Word(i))
		test, values := f.parseTest(c, name, i+1)
		if test == nil {
			return false
		}
		f.tests[name] = test
		i += 1 + values
	}
	return true
}

// parseTest reads a filter whose value starts at argument i, and returns the filter's predicate, `test`, and the number
// of arguments that the value occupies. It returns a nil test after writing an error.
func (f *clientFilter) parseTest(c *command.Call, filter string, i int) (test func(*session) bool, values int) {
	name := strings.TrimPrefix(filter, "not-")
	srv, value, nowMS := of(c).worker.server, string(c.Args[i]), c.LoopMS()
	n, isNumber := resp.ParseInt(c.Args[i])
	switch kind, isKind := clientType(value); {
	case filter == "id":
		return parseClientIDs(c, i, &f.ids)
	case filter == "not-id":
		return parseClientIDs(c, i, &f.otherIDs)
	case name == "type" && !isKind:
		c.Error("ERR Unknown client type '" + value + "'")
	case name == "type":
		return func(s *session) bool { return s.kind() == kind }, 1
	case name == "user" && srv.users.Find(value) == nil:
		c.Error("ERR No such user '" + value + "'")
	case clientTexts[name] != nil:
		return func(s *session) bool { return clientTexts[name](s) == value }, 1
	case name == "flags" && strings.Trim(value, clientFlagLetters) != "":
		c.Error("ERR Unknown flags found in the provided filter: " + value)
	case name == "flags":
		return func(s *session) bool { return strings.Trim(value, s.flags()) == "" }, 1
	case name != "db" && name != "maxage" && name != "idle":
		c.Syntax()
	case !isNumber:
		c.Error("ERR " + strings.Replace(name, "db", "DB", 1) + " is not an integer or out of range")
	case name == "db" && (n < 0 || n >= int64(srv.databases)):
		c.Error("ERR DB number should be between 0 and " + resp.FormatCursor(uint64(srv.databases-1)))
	case name == "db":
		return func(s *session) bool { return int64(s.shown.db.Load()) == n }, 1
	case n < 1:
		c.Error("ERR " + name + " should be greater than 0")
	case name == "maxage":
		return func(s *session) bool { return (nowMS-s.sinceMS)/1000 >= n }, 1
	default:
		return func(s *session) bool { return (nowMS-s.seenMS.Load())/1000 >= n }, 1
	}
	return nil, 0
}

func parseClientIDs(c *command.Call, i int, ids *[]int64) (test func(*session) bool, values int) {
	for _, word := range c.Args[i:] {
		id, ok := resp.ParseInt(word)
		if !ok && values > 0 {
			break
		}
		if !ok || id < 1 {
			c.Error(map[string]string{"client|list": "ERR Invalid client ID", "client|kill": "ERR client-id should be greater than 0"}[c.Row.Name])
			return nil, 0
		}
		*ids, values = append(*ids, id), values+1
	}
	return func(s *session) bool { return slices.Contains(*ids, s.id) }, values
}
