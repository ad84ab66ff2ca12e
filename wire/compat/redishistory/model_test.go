package redishistory

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A key's first letter is its type: string, number, list, hash, set (t), sorted set or stream (x). Elements are single
// characters, so a value is a short text. Hashes, sets and sorted sets have one character for each entry of `members`.
var keyNames = [...]string{"h0", "h1", "l0", "l1", "n0", "n1", "s0", "s1", "t0", "t1", "x0", "x1", "z0", "z1"}

const (
	members   = "abcd"
	noMembers = "...."
	databases = 2
	keyCount  = databases * len(keyNames)
	clientMax = 8

	// The ballast is filler data that slows a dump down. It has its own database, which only FLUSHALL changes.
	ballastDB   = "2"
	ballastKeys = 3000

	farExpiry = "4102444800"
)

// channels are the names that clients subscribe to. The last one is a pattern.
var channels = [...]string{"c0", "c1", "__keyspace@*"}

const patternChannel = len(channels) - 1

// state holds everything that determines the server's future replies. It also records how far each client's history has
// been explained.
type state struct {
	values     [keyCount]string // "": there is no such key
	expires    [keyCount]expiry
	hasBallast bool
	clients    [clientMax]clientState
	blocked    string // the numbers of the blocked clients, in the order in which they blocked
}

// An expiry says when a key expires.
type expiry uint8

const (
	never expiry = iota
	far          // at farExpiry
	soon         // at any moment between two requests, and before a dump or the final state is read
)

type clientState struct {
	requests, frames int32
	watched          uint32 // a bit for each key
	db, subscribed   uint8  // `subscribed` has a bit for each entry of `channels`
	dirty            bool
}

// step runs one request on a state, and compares the server's output with the history.
type step struct {
	state
	history  *history
	current  int
	db       int
	deferred []string // messages that the current client receives after its reply
	ready    []int    // keys that blocked clients may be served from
	wrong    string   // the first frame that differs
}

func (s *step) send(client int, text string) {
	c, frames := &s.clients[client], s.history.clients[client].frames
	switch {
	case s.wrong != "":
	case int(c.frames) < len(frames) && frames[c.frames].text == text:
		c.frames++
	default:
		s.wrong = "client " + strconv.Itoa(client) + " would get " + text
	}
}

// reply ends the current client's command.
func (s *step) reply(text string) {
	s.send(s.current, text)
	for _, message := range s.deferred {
		s.send(s.current, message)
	}
	s.deferred = nil
}

func (s *step) publish(channel int, message string) (receivers int) {
	for i := range s.clients {
		if s.clients[i].subscribed>>channel&1 == 0 {
			continue
		}
		if receivers++; i == s.current {
			s.deferred = append(s.deferred, message)
		} else {
			s.send(i, message)
		}
	}
	return receivers
}

func (s *step) key(name string) int { return s.db*len(keyNames) + slices.Index(keyNames[:], name) }

func (s *step) notify(key int, event string) {
	if s.history.notifies {
		channel := "__keyspace@" + strconv.Itoa(key/len(keyNames)) + "__:" + keyNames[key%len(keyNames)]
		s.publish(patternChannel, list("pmessage", channels[patternChannel], channel, event))
	}
}

// The method `touch` invalidates the transactions that watch a key.
func (s *step) touch(key int) {
	for i := range s.clients {
		if c := &s.clients[i]; c.watched>>key&1 != 0 {
			c.dirty = true
		}
	}
}

// The method `write` changes a key, and returns its argument `reply`. An empty value removes the key.
func (s *step) write(key int, value, event, reply string) string {
	if value == noMembers {
		value = ""
	}
	if value != "" && s.blocked != "" && !slices.Contains(s.ready, key) {
		s.ready = append(s.ready, key)
	}
	s.values[key] = value
	s.touch(key)
	if s.notify(key, event); value == "" {
		if s.expires[key] = never; event != "del" && !strings.HasSuffix(event, "_from") {
			s.notify(key, "del")
		}
	}
	return reply
}

// run executes a client's next request, and serves the blocked clients.
func (s *step) run(client int) {
	c := &s.clients[client]
	r := &s.history.clients[client].requests[c.requests]
	c.requests++
	s.current, s.db = client, int(c.db)
	switch name := r.args[0]; {
	case r.reply != "":
		s.reply(r.reply)
	case name == "exec":
		dirty := c.dirty
		if c.watched, c.dirty = 0, false; dirty {
			s.reply(null)
		} else {
			s.reply(s.runAll(r.inner))
		}
	case name == "eval":
		s.reply(s.runAll(r.inner))
	default:
		if reply := s.command(r.args); reply == null && blocks(name) {
			s.blocked += string(rune(client))
		} else {
			s.reply(reply)
		}
	}
	s.serveBlocked()
}

func (s *step) runAll(requests []request) string {
	var replies []string
	for _, r := range requests {
		if r.args[0] == "eval" {
			replies = append(replies, s.runAll(r.inner))
		} else {
			replies = append(replies, s.command(r.args))
		}
	}
	return list(replies...)
}

func blocks(name string) bool { return name[0] == 'b' || name == "xread" }

func (s *step) serveBlocked() {
	for ; len(s.ready) > 0; s.ready = s.ready[1:] {
		for _, client := range s.blocked {
			c := &s.clients[client]
			args := s.history.clients[client].requests[c.requests-1].args
			s.current, s.db = int(client), int(c.db)
			if key := s.ready[0]; s.values[key] == "" || s.key(awaitedKey(args)) != key {
				continue
			}
			if reply := s.command(args); reply != null {
				s.unblock(int(client), reply)
			}
		}
	}
}

func awaitedKey(args []string) string {
	if args[0] == "xread" {
		return args[len(args)-2]
	}
	return args[1]
}

func (s *step) unblock(client int, reply string) {
	s.current, s.blocked = client, strings.Replace(s.blocked, string(rune(client)), "", 1)
	s.reply(reply)
}

// command runs a simple command, that is, one that is neither EXEC nor a script.
func (s *step) command(args []string) string {
	if reply := s.serverCommand(args); reply != "" {
		return reply
	}
	if reply := s.genericCommand(args); reply != "" {
		return reply
	}
	name := args[1]
	if args[0] == "xread" {
		name = awaitedKey(args)
	}
	switch key := s.key(name); name[0] {
	case 's', 'n':
		return s.stringCommand(key, args)
	case 'l', 'x':
		return s.sequenceCommand(key, args)
	default:
		return s.memberCommand(key, args)
	}
}

func (s *step) serverCommand(args []string) string {
	c := &s.clients[s.current]
	switch args[0] {
	case "select":
		s.db = number(args[1])
		c.db = uint8(s.db)
	case "watch":
		c.watched |= 1 << s.key(args[1])
	case "publish":
		return strconv.Itoa(s.publish(slices.Index(channels[:], args[1]), list("message", args[1], args[2])))
	case "subscribe", "psubscribe", "unsubscribe", "punsubscribe":
		bit := uint8(1) << slices.Index(channels[:], args[1])
		if c.subscribed |= bit; strings.Contains(args[0], "un") {
			c.subscribed &^= bit
		}
		return list(args[0], args[1], strconv.Itoa(int(c.subscribed&1+c.subscribed>>1&1+c.subscribed>>2)))
	case "pubsub":
		var counts [patternChannel]int
		for _, other := range s.clients {
			counts[0], counts[1] = counts[0]+int(other.subscribed&1), counts[1]+int(other.subscribed>>1&1)
		}
		return list(channels[0], strconv.Itoa(counts[0]), channels[1], strconv.Itoa(counts[1]))
	case "flushdb", "flushall":
		for key, value := range s.values {
			if value != "" && (args[0] == "flushall" || key/len(keyNames) == s.db) {
				s.values[key], s.expires[key] = "", never
				s.touch(key)
			}
		}
		s.hasBallast = s.hasBallast && args[0] == "flushdb"
	case "swapdb":
		for a, b := 0, len(keyNames); b < keyCount; a, b = a+1, b+1 {
			if s.values[a]+s.values[b] != "" {
				s.values[a], s.values[b], s.expires[a], s.expires[b] = s.values[b], s.values[a], s.expires[b], s.expires[a]
				s.touch(a)
				s.touch(b)
			}
		}
	case "dump":
		return s.content()
	default:
		return ""
	}
	return "OK"
}

func (s *step) genericCommand(args []string) string {
	switch args[0] {
	case "keys":
		return list(s.existing(keyNames[:])...)
	case "dbsize":
		return strconv.Itoa(len(s.existing(keyNames[:])))
	case "exists":
		return strconv.Itoa(len(s.existing(args[1:])))
	case "del":
		names := s.existing(args[1:])
		for _, name := range names {
			s.write(s.key(name), "", "del", "")
		}
		return strconv.Itoa(len(names))
	case "expiretime":
		return s.expiry(s.key(args[1]))
	case "expireat", "pexpire", "persist":
		key, when := s.key(args[1]), map[string]expiry{"expireat": far, "pexpire": soon}[args[0]]
		if s.values[key] == "" || when == never && s.expires[key] == never {
			return "0"
		}
		s.expires[key] = when
		return s.write(key, s.values[key], strings.TrimSuffix(args[0], "at"), "1")
	case "rename", "copy", "move":
		return s.transfer(args)
	}
	return ""
}

func (s *step) existing(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return s.values[s.key(name)] == "" })
}

func (s *step) expiry(key int) string {
	switch {
	case s.values[key] == "", s.expires[key] == soon:
		return "-2"
	case s.expires[key] == far:
		return farExpiry
	}
	return "-1"
}

func (s *step) transfer(args []string) string {
	source, reply := s.key(args[1]), "1"
	target := (source + len(keyNames)) % keyCount
	if args[0] != "move" {
		target = s.key(args[2])
	}
	value, expires := s.values[source], s.expires[source]
	switch {
	case args[0] == "rename" && value == "":
		return failed
	case args[0] == "rename":
		reply = "OK"
	case value == "", s.values[target] != "", args[0] == "move" && number(args[2]) == s.db:
		return "0"
	}
	if args[0] != "copy" {
		s.write(source, "", args[0]+"_from", "")
	}
	s.expires[target] = expires
	return s.write(target, value, args[0]+"_to", reply)
}

func (s *step) stringCommand(key int, args []string) string {
	value := s.values[key]
	switch args[0] {
	case "get":
		return orNull(value)
	case "mget":
		return list(orNull(value), orNull(s.values[s.key(args[2])]))
	case "set", "mset":
		for i := 1; i < len(args); i += 2 {
			s.expires[s.key(args[i])] = never
			s.write(s.key(args[i]), args[i+1], "set", "")
		}
		return "OK"
	case "append":
		return s.write(key, value+args[2], "append", strconv.Itoa(len(value)+1))
	case "incr":
		next := strconv.Itoa(number(value) + 1)
		return s.write(key, next, "incrby", next)
	case "getdel":
		if value == "" {
			return null
		}
		return s.write(key, "", "del", value)
	}
	panic(fmt.Sprint("BUG: the model lacks ", args))
}

func (s *step) sequenceCommand(key int, args []string) string {
	value := s.values[key]
	switch args[0] {
	case "rpush":
		return s.write(key, value+strings.Join(args[2:], ""), "rpush", strconv.Itoa(len(value)+len(args)-2))
	case "xadd":
		return s.write(key, value+args[4], "xadd", "1-"+strconv.Itoa(len(value)))
	case "lrange", "xrange":
		return showValue(args[1], value)
	case "xread":
		if after := number(strings.TrimPrefix(args[len(args)-1], "1-")); after+1 < len(value) {
			return list(awaitedKey(args), list(streamEntry(value, after+1)))
		}
		return null
	}
	if value == "" {
		return null
	}
	switch first := value[:1]; args[0] {
	case "lpop":
		return s.write(key, value[1:], "lpop", first)
	case "blpop":
		return s.write(key, value[1:], "lpop", list(args[1], first))
	case "lmove", "blmove":
		target := s.key(args[2])
		s.write(target, s.values[target]+first, "rpush", "")
		return s.write(key, value[1:], "lpop", first)
	}
	panic(fmt.Sprint("BUG: the model lacks ", args))
}

func (s *step) memberCommand(key int, args []string) string {
	value := s.memberValue(key)
	switch args[0] {
	case "hgetall", "smembers", "zrange":
		return showValue(args[1], s.values[key])
	case "hset":
		return s.write(key, withMember(value, args[2], args[3]), "hset", flag(!hasMember(value, args[2])))
	case "zadd", "sadd":
		member, score := args[len(args)-1], "1"
		if args[0] == "zadd" {
			score = args[2]
		}
		if next := withMember(value, member, score); next != value {
			s.write(key, next, args[0], "")
		}
		return flag(!hasMember(value, member))
	case "hdel", "srem", "zrem":
		if !hasMember(value, args[2]) {
			return "0"
		}
		return s.write(key, withMember(value, args[2], "."), args[0], "1")
	case "smove":
		if !hasMember(value, args[3]) {
			return "0"
		}
		s.write(key, withMember(value, args[3], "."), "srem", "")
		s.memberCommand(s.key(args[2]), []string{"sadd", args[2], args[3]})
		return "1"
	case "sunionstore":
		return s.storeUnion(key, s.key(args[3]))
	case "bzpopmin":
		if value == noMembers {
			return null
		}
		first := sortedMembers(value)[0]
		return s.write(key, withMember(value, first[1:], "."), "zpopmin", list(args[1], first[1:], first[:1]))
	}
	panic(fmt.Sprint("BUG: the model lacks ", args))
}

// storeUnion adds the members of one set to another.
func (s *step) storeUnion(target, source int) string {
	union := s.memberValue(target)
	for _, m := range sortedMembers(s.memberValue(source)) {
		union = withMember(union, m[1:], "1")
	}
	if union == noMembers {
		return "0"
	}
	s.expires[target] = never
	return s.write(target, union, "sunionstore", strconv.Itoa(strings.Count(union, "1")))
}

func (s *step) memberValue(key int) string {
	if s.values[key] == "" {
		return noMembers
	}
	return s.values[key]
}

func hasMember(value, member string) bool { return value[member[0]-'a'] != '.' }

func withMember(value, member, to string) string {
	return value[:member[0]-'a'] + to + value[member[0]-'a'+1:]
}

// sortedMembers returns each member's value or score followed by its name.
func sortedMembers(value string) (pairs []string) {
	for i := range value {
		if value[i] != '.' {
			pairs = append(pairs, value[i:i+1]+members[i:i+1])
		}
	}
	slices.Sort(pairs)
	return pairs
}

// readRequest returns the request that reads a key's whole value.
func readRequest(name string) []string {
	switch name[0] {
	case 'l':
		return []string{"lrange", name, "0", "-1"}
	case 'x':
		return []string{"xrange", name, "-", "+"}
	case 'h':
		return []string{"hgetall", name}
	case 't':
		return []string{"smembers", name}
	case 'z':
		return []string{"zrange", name, "0", "-1", "withscores"}
	}
	return []string{"get", name}
}

// showValue is the reply to readRequest.
func showValue(name, value string) string {
	var parts []string
	switch name[0] {
	case 's', 'n':
		return orNull(value)
	case 'l':
		parts = strings.Split(value, "")
	case 'x':
		for i := range value {
			parts = append(parts, streamEntry(value, i))
		}
	case 'z':
		for _, m := range sortedMembers(value) {
			parts = append(parts, list(m[1:], m[:1]))
		}
	default:
		for _, m := range sortedMembers(value) {
			if parts = append(parts, m[1:]); name[0] == 'h' {
				parts[len(parts)-1] += " " + m[:1]
			}
		}
		slices.Sort(parts)
	}
	return list(parts...)
}

func streamEntry(value string, i int) string {
	return list("1-"+strconv.Itoa(i), list("f", value[i:i+1]))
}

// content computes the expected result of readContent for a server in this state.
func (s *step) content() string {
	var parts []string
	for key, value := range s.values {
		if s.expires[key] == soon {
			value = ""
		}
		parts = append(parts, showValue(keyNames[key%len(keyNames)], value), s.expiry(key))
	}
	if s.hasBallast {
		return list(append(parts, strconv.Itoa(ballastKeys))...)
	}
	return list(append(parts, "0")...)
}

const (
	null   = "nil"
	failed = "error"
)

func list(parts ...string) string { return "[" + strings.Join(parts, " ") + "]" }

func orNull(value string) string {
	if value == "" {
		return null
	}
	return value
}

func flag(on bool) string {
	if on {
		return "1"
	}
	return "0"
}

func number(text string) int {
	n, _ := strconv.Atoi(text) // 0 for a missing key
	return n
}
