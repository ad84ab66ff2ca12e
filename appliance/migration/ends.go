package migration

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/pandabeardb/panda/disk/rdb"
)

// A key or a hash field may expire on the target while the import is behind, although the source has given it more time
// in a command that is still to be applied. So until the target has caught up, each expiry time that is near is postponed
// by decades, in the dump and in the commands. Then the times are put right. What has expired meanwhile, the source has
// removed, or it expires at once. A replica needs none of this, since its keys wait for their master.
//
// From then on the target has the real times, because clients may move there at any moment. If the import falls behind
// again, an extension can come too late. It then counts as refused.

const (
	nearEnd = 24 * time.Hour
	farEnd  = 50 * 365 * 24 * time.Hour // later
	// endsAtOnce are put right before the import looks for further commands.
	endsAtOnce = 500
)

// farKey is a key whose expiry time, or those of whose fields, may have been postponed.
type farKey struct {
	db   int
	name string
}

// ends is the part of a migration that postpones expiry times.
type ends struct {
	postpones bool
	far       map[farKey]bool // true: also fields
	upTo      int64           // where the source's history was at the end of the dump

	inTransaction bool // the target queues commands
}

// nearer restores a key's own expiry time, and with an argument those of its fields, unless the source has set others
// since. It computes with the absolute times, because the clock advances between two calls.
var nearer = fmt.Sprintf(`local key = KEYS[1]
local function postponed(t) return t > %d and t < %d end
if ARGV[1] and redis.call('TYPE', key).ok == 'hash' then
	for _, f in ipairs(redis.call('HKEYS', key)) do
		if postponed(redis.call('HPTTL', key, 'FIELDS', 1, f)[1]) then
			redis.call('HPEXPIREAT', key, redis.call('HPEXPIRETIME', key, 'FIELDS', 1, f)[1] - %[3]d, 'FIELDS', 1, f)
		end
	end
end
if postponed(redis.call('PTTL', key)) then redis.call('PEXPIREAT', key, redis.call('PEXPIRETIME', key) - %[3]d) end`,
	(farEnd - 7*nearEnd).Milliseconds(), (farEnd + nearEnd).Milliseconds(), farEnd.Milliseconds())

// endOf returns the expiry time that the target gets for a key, or for one of its fields.
func (m *migration) endOf(name []byte, atMS int64, ofField bool) int64 {
	if !m.postpones || atMS <= 0 || atMS > time.Now().Add(nearEnd).UnixMilli() {
		return atMS
	}
	k := farKey{m.db, string(name)}
	m.far[k] = m.far[k] || ofField
	return atMS + farEnd.Milliseconds()
}

// withFieldEnds is endOf for the fields in a payload of DUMP.
func (m *migration) withFieldEnds(name, payload []byte) []byte {
	if !m.postpones {
		return payload
	}
	return rdb.MapFieldExpiry(payload, func(atMS int64) int64 { return m.endOf(name, atMS, true) })
}

// caughtUp reports whether the target has what the source had at the end of the dump, and nothing else has come.
func (m *migration) caughtUp() bool {
	s := m.source
	return s.start+s.applied.Load() >= m.upTo && s.commands.empty()
}

// giveEnds gives some keys their own expiry times. The connection's database is as before.
func (m *migration) giveEnds() error {
	db, n := m.db, 0
	for k := range m.far {
		if err := m.giveEnd(k); err != nil {
			return err
		}
		if n++; n == endsAtOnce {
			break
		}
	}
	if err := m.choose(db); err != nil {
		return err
	}
	return m.target.settle()
}

// abandonEnds gives all keys their own expiry times when the import fails or is interrupted. A later import would
// not visit those that have expired on the source by then.
func (m *migration) abandonEnds() {
	if m.giveAllEnds() != nil {
		m.config.Note("some keys on the target expire 50 years late; flush it before another import")
	}
}

// giveAllEnds is called when no more commands come. The last ones may have left a transaction open, or have selected a
// database that the target lacks.
func (m *migration) giveAllEnds() (err error) {
	if len(m.far) == 0 {
		return nil
	}
	if m.inTransaction {
		m.inTransaction, err = false, m.send("DISCARD", "DISCARD")
	}
	if m.db = 0; err == nil {
		err = m.send("SELECT", "SELECT", "0")
	}
	for len(m.far) > 0 && err == nil {
		err = m.giveEnds()
	}
	return err
}

func (m *migration) giveEnd(k farKey) error {
	words := []string{"EVAL", nearer, "1", k.name}
	if m.far[k] {
		words = append(words, "fields")
	}
	delete(m.far, k)
	if err := m.choose(k.db); err != nil {
		return err
	}
	return m.send(fmt.Sprintf("the end of %.100q", k.name), words...)
}

// optionAt returns the index of an option in args[from:], or 0.
func optionAt(args [][]byte, from int, option string) int {
	for i := from; i < len(args); i++ {
		if bytes.EqualFold(args[i], []byte(option)) {
			return i
		}
	}
	return 0
}

func number(args [][]byte, i int) (n int) {
	if i < len(args) {
		n, _ = strconv.Atoi(string(args[i]))
	}
	return n
}

// postpone returns a command of the source with the expiry times that the target gets. Since Redis 7.0, masters send
// absolute times only.
func (m *migration) postpone(name string, args [][]byte) [][]byte {
	if !m.postpones && len(m.far) == 0 || len(args) < 3 {
		return args
	}
	args = slices.Clone(args)
	shift := func(i int, ofField bool, keys ...[]byte) {
		atMS := int64(number(args, i))
		for _, key := range keys {
			if later := m.endOf(key, atMS, ofField); later != atMS {
				args[i] = strconv.AppendInt(nil, later, 10)
			}
		}
	}
	shiftOption := func(from int, ofField bool, keys ...[]byte) {
		if i := optionAt(args, from, "PXAT"); i > 0 {
			shift(i+1, ofField, keys...)
		}
	}
	switch name {
	case "SET":
		shiftOption(3, false, args[1])
	case "PEXPIREAT":
		args = args[:3] // the source has checked GT and LT against the real time
		shift(2, false, args[1])
	case "MSETEX":
		end := min(2+2*max(number(args, 1), 0), len(args))
		var keys [][]byte
		for pair := range slices.Chunk(args[2:end], 2) {
			keys = append(keys, pair[0])
		}
		shiftOption(end, false, keys...)
	case "RESTORE":
		if optionAt(args, 4, "ABSTTL") > 0 {
			shift(2, false, args[1])
		}
		if len(args) > 3 {
			args[3] = m.withFieldEnds(args[1], args[3])
		}
	case "HSETEX":
		fields, from := optionAt(args, 2, "FIELDS"), 2
		if optionAt(args[:fields], from, "PXAT") == 0 { // it may also follow the fields
			from = fields + 2 + 2*max(number(args, fields+1), 0)
		}
		shiftOption(from, true, args[1])
	case "HPEXPIREAT":
		return m.postponeFields(args)
	}
	return args
}

// extensionOf precedes the description of a command that must find its key. A master passes on only those that did.
const extensionOf = "the extension by "

// errTooLate stands for the reply 0 to such a command.
const errTooLate = "the target lacks the key: it has expired while the import was behind, or was evicted or left out"

// isExtension reports whether a command of the source may come too late to keep a key alive.
func (m *migration) isExtension(name string, args [][]byte) bool {
	switch {
	case m.postpones || m.config.Replace:
		return false
	case name == "PEXPIREAT":
		return int64(number(args, 2)) > time.Now().UnixMilli()
	}
	return name == "PERSIST" || name == "EXPIRE" || name == "PEXPIRE" || name == "EXPIREAT" // before Redis 7.0
}

// compareFields is HPEXPIREAT with GT or LT on the real times of fields whose times may have been postponed. Its arguments
// are the condition, the real time, the time that the target gets, and the fields.
var compareFields = fmt.Sprintf(`local key = KEYS[1]
for i = 4, #ARGV do
	local left, at = redis.call('HPTTL', key, 'FIELDS', 1, ARGV[i])[1], redis.call('HPEXPIRETIME', key, 'FIELDS', 1, ARGV[i])[1]
	if left > %d and left < %d then at = at - %d elseif at == -1 then at = math.huge end
	if ARGV[1] == 'GT' and tonumber(ARGV[2]) > at or ARGV[1] == 'LT' and tonumber(ARGV[2]) < at then
		redis.call('HPEXPIREAT', key, ARGV[3], 'FIELDS', 1, ARGV[i])
	end
end`, (farEnd - 7*nearEnd).Milliseconds(), (farEnd + nearEnd).Milliseconds(), farEnd.Milliseconds())

// postponeFields is postpone for HPEXPIREAT. A master passes its condition on, which may hold for some of the fields only.
func (m *migration) postponeFields(args [][]byte) [][]byte {
	key, realAt, first := args[1], args[2], optionAt(args, 3, "FIELDS")+2
	if first == 2 || first > len(args) {
		return args
	}
	end := min(first+max(number(args, first-1), 0), len(args))
	options := slices.Concat(args[:first], args[end:])
	args[2] = strconv.AppendInt(nil, m.endOf(key, int64(number(args, 2)), true), 10)
	for _, condition := range []string{"GT", "LT"} {
		if m.far[farKey{m.db, string(key)}] && optionAt(options, 3, condition) > 0 {
			script := [][]byte{[]byte("EVAL"), []byte(compareFields), []byte("1"), key, []byte(condition), realAt, args[2]}
			return append(script, args[first:end]...)
		}
	}
	return args
}

// follows notes what a command of the source does to the connection, and where it takes keys with postponed times.
func (m *migration) follows(name string, args [][]byte) {
	if name == "SELECT" {
		m.db = number(args, 1)
	}
	if len(m.far) == 0 || len(args) < 3 {
		return
	}
	carry := func(from, to farKey) {
		if fields, ok := m.far[from]; ok {
			m.far[to] = m.far[to] || fields
		}
	}
	switch db := m.db; name {
	case "RENAME", "RENAMENX", "COPY":
		if i := optionAt(args, 3, "DB"); i > 0 {
			db = number(args, i+1)
		}
		carry(farKey{m.db, string(args[1])}, farKey{db, string(args[2])})
	case "MOVE":
		carry(farKey{db, string(args[1])}, farKey{number(args, 2), string(args[1])})
	case "SWAPDB":
		a, b := number(args, 1), number(args, 2)
		for k := range m.far {
			if k.db == a || k.db == b {
				carry(k, farKey{a + b - k.db, k.name})
			}
		}
	}
}
