package command

import (
	"slices"
	"strings"
)

// facts_gen.go and docs_gen.txt are recorded from Redis 7.0. This file describes the additions and changes in later
// versions of Redis and in Valkey, as far as this server implements them.

// laterCommand is a command that Redis 7.0 does not have.
type laterCommand struct {
	Facts
	since, group string
	arguments    []argument
}

// keyCommand describes a command whose only key is its first argument.
func keyCommand(name, since, group string, arity int, flags Flags, access Access, arguments ...argument) laterCommand {
	categories := map[string]Categories{"hash": CatHash, "string": CatString, "stream": CatStream}[group] | CatFast | CatRead
	if flags&Write != 0 {
		categories ^= CatRead | CatWrite
	}
	facts := Facts{Name: name, Arity: arity, Flags: flags | Fast, Categories: categories, First: 1, Last: 1, Step: 1, Keys: []KeySpec{{At: 1, Step: 1, Access: access}}}
	return laterCommand{facts, since, group, append([]argument{value("key", "key")}, arguments...)}
}

var (
	fieldList   = block("fields", value("numfields", "integer"), value("field", "string").many()).after("FIELDS")
	fieldPairs  = block("fields", value("numfields", "integer"), block("data", value("field", "string"), value("value", "string")).many()).after("FIELDS")
	idList      = block("ids", value("numids", "integer"), value("id", "string").many()).after("IDS")
	ifExpiry    = oneOf("condition", tokens("NX", "XX", "GT", "LT")...).optional()
	references  = oneOf("references", tokens("KEEPREF", "DELREF", "ACKED")...).optional()
	comparisons = oneOf("comparison", value("ifeq-value", "string").after("IFEQ"), value("ifne-value", "string").after("IFNE"),
		value("ifdeq-digest", "string").after("IFDEQ"), value("ifdne-digest", "string").after("IFDNE")).optional()
)

// expiryOr describes a choice of EX, PX, EXAT, PXAT or the given keyword.
func expiryOr(word string) argument {
	return oneOf("expiration", value("seconds", "integer").after("EX"), value("milliseconds", "integer").after("PX"),
		value("unix-time-seconds", "unix-time").after("EXAT"), value("unix-time-milliseconds", "unix-time").after("PXAT"), tokens(word)[0]).optional()
}

const (
	editsKey  = ReadWrite | Updates
	readsKey  = Reads | GetsData
	shrinkKey = ReadWrite | Deletes
)

var laterCommands = []laterCommand{
	{Facts{Name: "client|no-touch", Arity: 3, Flags: NoScript | Loading | Stale, Categories: CatSlow | CatConnection}, "7.2.0", "connection",
		[]argument{oneOf("enabled", tokens("ON", "OFF")...)}},
	{Facts{Name: "client|setinfo", Arity: 4, Flags: NoScript | Loading | Stale, Categories: CatSlow | CatConnection, Tips: onAllNodes}, "7.2.0", "connection",
		[]argument{oneOf("attr", value("libname", "string").after("LIB-NAME"), value("libver", "string").after("LIB-VER"))}},
	{Facts{Name: "cluster|myshardid", Arity: 2, Flags: Stale, Categories: CatSlow, Tips: []string{"nondeterministic_output"}}, "7.2.0", "cluster", nil},
	{Facts{Name: "waitaof", Arity: 4, Flags: NoScript, Categories: CatSlow | CatConnection, Tips: []string{"request_policy:all_shards", "response_policy:agg_min"}},
		"7.2.0", "generic", []argument{value("numlocal", "integer"), value("numreplicas", "integer"), value("timeout", "integer")}},

	keyCommand("hexpire", "7.4.0", "hash", -6, Write, editsKey, value("seconds", "integer"), ifExpiry, fieldList),
	keyCommand("hpexpire", "7.4.0", "hash", -6, Write, editsKey, value("milliseconds", "integer"), ifExpiry, fieldList),
	keyCommand("hexpireat", "7.4.0", "hash", -6, Write, editsKey, value("unix-time-seconds", "unix-time"), ifExpiry, fieldList),
	keyCommand("hpexpireat", "7.4.0", "hash", -6, Write, editsKey, value("unix-time-milliseconds", "unix-time"), ifExpiry, fieldList),
	keyCommand("hpersist", "7.4.0", "hash", -5, Write, editsKey, fieldList),
	keyCommand("httl", "7.4.0", "hash", -5, ReadOnly, readsKey, fieldList),
	keyCommand("hpttl", "7.4.0", "hash", -5, ReadOnly, readsKey, fieldList),
	keyCommand("hexpiretime", "7.4.0", "hash", -5, ReadOnly, readsKey, fieldList),
	keyCommand("hpexpiretime", "7.4.0", "hash", -5, ReadOnly, readsKey, fieldList),
	keyCommand("hgetdel", "8.0.0", "hash", -5, Write, shrinkKey|GetsData, fieldList),
	keyCommand("hgetex", "8.0.0", "hash", -5, Write, editsKey|GetsData, expiryOr("PERSIST"), fieldList),
	keyCommand("hsetex", "8.0.0", "hash", -6, Write|DenyOOM, editsKey, oneOf("condition", tokens("FNX", "FXX")...).optional(), expiryOr("KEEPTTL"), fieldPairs),

	keyCommand("xdelex", "8.2.0", "stream", -5, Write, shrinkKey, references, idList),
	keyCommand("xackdel", "8.2.0", "stream", -6, Write, shrinkKey|Updates, value("group", "string"), references, idList),

	keyCommand("delex", "8.4.0", "string", -2, Write, shrinkKey|VariableFlags, comparisons),
	keyCommand("digest", "8.4.0", "string", 2, ReadOnly, readsKey),
	keyCommand("delifeq", "9.0.0", "string", 3, Write, Removes|GetsData|Deletes, value("value", "string")),
	{Facts{Name: "script|show", Arity: 3, Flags: NoScript, Categories: CatSlow | CatScripting}, "8.0.0", "scripting", []argument{value("sha1", "string")}},
	{Facts{Name: "msetex", Arity: -4, Flags: Write | DenyOOM | MovableKeys, Categories: CatWrite | CatString | CatSlow,
		Keys: []KeySpec{{At: 1, Find: ByNumber, First: 1, Step: 2, Access: Overwrites | Updates}}}, "8.4.0", "string",
		[]argument{value("numkeys", "integer"), block("data", value("key", "key"), value("value", "string")).many(),
			oneOf("condition", tokens("NX", "XX")...).optional(), expiryOr("KEEPTTL")}},
}

// laterOptions are the trailing arguments that later versions have added to commands of Redis 7.0.
var laterOptions = map[string]argument{
	"zrank":    tokens("WITHSCORE")[0].optional().since("7.2.0"),
	"zrevrank": tokens("WITHSCORE")[0].optional().since("7.2.0"),
	"hscan":    tokens("NOVALUES")[0].optional().since("7.4.0"),
	"xtrim":    references.since("8.2.0"),
	"set":      comparisons.since("8.4.0"),
}

var onAllNodes = []string{"request_policy:all_nodes", "response_policy:all_succeeded"}

// scriptableSince72 are the blocking commands that scripts may call since Redis 7.2. Inside a script, these commands do
// not block.
var scriptableSince72 = strings.Fields("blpop brpop blmove brpoplpush bzpopmin bzpopmax wait")

// IsScriptableSince72 reports whether Redis 7.0 refuses the command in scripts, whereas 7.2 allows it.
func (r *Spec) IsScriptableSince72() bool { return slices.Contains(scriptableSince72, r.Name) }

// allFacts describes all commands.
var allFacts = func() []Facts {
	all := slices.Clone(facts[:])
	for i := range all {
		amendFor72(&all[i])
	}
	for _, c := range laterCommands {
		all = append(all, c.Facts)
	}
	return all
}()

// amendFor72 applies Redis 7.2's changes to the description of a command.
func amendFor72(f *Facts) {
	if slices.Contains(scriptableSince72, f.Name) {
		f.Flags &^= NoScript
	}
	switch f.Name {
	case "zrank", "zrevrank", "command|getkeys", "command|getkeysandflags":
		f.Arity = -3
	case "cluster|shards", "cluster|slots":
		f.Flags |= Loading
	case "client|setname", "acl|deluser", "acl|setuser", "acl|save", "config|resetstat", "config|rewrite":
		f.Tips = onAllNodes
	case "msetnx":
		f.Tips = nil
	case "scan":
		f.Tips = []string{"nondeterministic_output", "request_policy:special", "response_policy:special"}
	case "randomkey":
		f.Tips = []string{"request_policy:all_shards", "response_policy:special", "nondeterministic_output"}
	case "latency|reset":
		f.Tips = []string{"request_policy:all_nodes", "response_policy:agg_sum"}
	}
}
