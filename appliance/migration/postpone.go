package migration

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/rdb"
)

// A replica never expires a key or a hash field: it waits for its master's DEL, because a command that extends the
// expiry time may still be on its way. The target of an import is a master, and does expire keys and fields. So a
// running import adds a constant to the expiry times in the dump and in the commands. expiry.go restores the
// original times at the end.

const (
	yearMS = 365 * 24 * 60 * 60 * 1000
	// postponementMS is 206 years. No program is likely to choose the resulting times, so they can be recognized
	// after an import has been killed.
	postponementMS = 6_500_000_000_000
	// Expiry times more than horizonMS in the future, or more than a year in the past, are not postponed.
	horizonMS = 5 * yearMS
	// fieldExpiryMaxMS is the latest time that the commands of Redis and panda accept for a field. Valkey has no limit.
	fieldExpiryMaxMS = 1<<46 - 1
	// pruneMin is the number of keys that the import must have recorded before it prunes those that no longer exist.
	pruneMin = 100_000
)

// postponement is the state of an import's expiry times.
type postponement struct {
	postpones     bool
	beganMS       int64
	postponed     keySet // the keys that may have postponed times
	pruneAt       int    // prune when `postponed` has this many keys
	isRestorable  bool   // the target is known to run the script that restores times
	postponeErr   error  // ends the import
	inTransaction bool   // the target queues commands
}

// A keySet is a set of keys by database. For each key it records whether its hash fields may have postponed times too.
type keySet map[int]map[string]bool

func (s keySet) add(db int, key string, hasFields bool) {
	if s[db] == nil {
		s[db] = map[string]bool{}
	}
	s[db][key] = s[db][key] || hasFields
}

func (s keySet) len() (n int) {
	for _, keys := range s {
		n += len(keys)
	}
	return n
}

// postponedRange returns the limits of the times that count as postponed.
func (p *postponement) postponedRange() (fromMS, toMS int64) {
	return p.beganMS + postponementMS - horizonMS, p.beganMS + postponementMS + horizonMS
}

// IsPostponed reports whether an expiry time is one that RestoreExpiry would restore at the time nowMS.
func IsPostponed(atMS, nowMS int64) bool {
	fromMS, toMS := (&postponement{beganMS: nowMS}).postponedRange()
	return atMS >= fromMS && atMS <= toMS
}

// postponeTime returns the expiry time that the target gets for a key, or for one of its fields.
func (m *migration) postponeTime(key []byte, atMS int64, ofField bool) int64 {
	fromMS, toMS := m.postponedRange()
	switch {
	case !m.postpones || m.postponeErr != nil:
	case atMS >= fromMS && atMS <= toMS:
		m.postponeErr = fmt.Errorf("key %.100q: %w", key, ErrReservedTime)
	case atMS < m.beganMS-yearMS || atMS > m.beganMS+horizonMS:
	default:
		if !m.isRestorable {
			if err := checkRestorable(m.config, string(key)); err != nil {
				m.postponeErr = fmt.Errorf("%w: key %.100q has an expiry time, so the import needs EVAL, PEXPIRETIME and PEXPIREAT on the target: %w", ErrTarget, key, err)
				break
			}
			m.isRestorable = true
		}
		m.postponed.add(m.db, string(key), ofField)
		return atMS + postponementMS
	}
	return atMS
}

// postponePayload postpones the times of the fields in a payload of DUMP.
func (m *migration) postponePayload(key, payload []byte) []byte {
	if !m.postpones {
		return payload
	}
	return rdb.MapFieldExpiry(payload, func(atMS int64) int64 { return m.postponeTime(key, atMS, true) })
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

// argCount is like number, for a count of arguments. It limits the result, so that index arithmetic cannot overflow.
func argCount(args [][]byte, i int) int { return min(max(number(args, i), 0), len(args)) }

// postponeCommand rewrites the expiry times in a source command for the target.
func (m *migration) postponeCommand(name string, args [][]byte) [][]byte {
	if !m.postpones || len(args) < 3 {
		return args
	}
	name, args = withAbsoluteTime(name, slices.Clone(args))
	shift := func(i int, ofField bool, keys ...[]byte) {
		atMS := int64(number(args, i))
		for _, key := range keys {
			later := m.postponeTime(key, atMS, ofField)
			if ofField {
				later = min(later, fieldExpiryMaxMS)
			}
			if later != atMS {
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
		if i := setExpiryAt(args); i > 0 {
			shift(i+1, false, args[1])
		}
	case "PEXPIREAT":
		args = args[:3] // the source has checked GT and LT against the real time
		shift(2, false, args[1])
	case "MSETEX":
		end := min(2+2*argCount(args, 1), len(args))
		var keys [][]byte
		for pair := range slices.Chunk(args[2:end], 2) {
			keys = append(keys, pair[0])
		}
		shiftOption(end, false, keys...)
	case "RESTORE":
		if shift(2, false, args[1]); len(args) > 3 {
			args[3] = m.postponePayload(args[1], args[3])
		}
	case "HSETEX":
		fields, from := optionAt(args, 2, "FIELDS"), 2
		if optionAt(args[:fields], from, "PXAT") == 0 { // it may also follow the fields
			from = fields + 2 + 2*argCount(args, fields+1)
		}
		shiftOption(from, true, args[1])
	case "HPEXPIREAT":
		return m.postponeFields(args)
	default:
		m.trackMoves(name, args)
	}
	return args
}

// setExpiryAt returns the index of SET's option for an expiry time, or 0.
func setExpiryAt(args [][]byte) int {
	for i := 3; i+1 < len(args); i++ {
		switch strings.ToUpper(string(args[i])) {
		case "EX", "PX", "EXAT", "PXAT":
			return i
		case "IFEQ", "IFNE", "IFDEQ", "IFDNE":
			i++
		}
	}
	return 0
}

// withAbsoluteTime rewrites the commands in which masters before Redis 7.0 send seconds or relative times. As a Redis
// replica does, it adds a relative time to the current time. It may change args.
func withAbsoluteTime(name string, args [][]byte) (string, [][]byte) {
	// form is the command or option. Its name determines the unit, and whether the time is relative.
	absolute := func(form string, i int) []byte {
		ms := int64(number(args, i))
		if form[0] != 'P' {
			ms *= 1000
		}
		if !strings.HasSuffix(form, "AT") {
			ms += time.Now().UnixMilli()
		}
		return strconv.AppendInt(nil, ms, 10)
	}
	switch name {
	case "EXPIRE", "PEXPIRE", "EXPIREAT":
		return "PEXPIREAT", [][]byte{[]byte("PEXPIREAT"), args[1], absolute(name, 2)}
	case "SETEX", "PSETEX":
		return "SET", [][]byte{[]byte("SET"), args[1], args[len(args)-1], []byte("PXAT"), absolute(name, 2)}
	case "SET":
		if i := setExpiryAt(args); i > 0 {
			args[i], args[i+1] = []byte("PXAT"), absolute(strings.ToUpper(string(args[i])), i+1)
		}
	case "RESTORE":
		if number(args, 2) > 0 && optionAt(args, 4, "ABSTTL") == 0 {
			args[2] = absolute("PX", 2)
			args = append(args, []byte("ABSTTL"))
		}
	}
	return name, args
}

// compareFieldsScript implements HPEXPIREAT with GT or LT for fields whose times may have been postponed. It compares
// their real times. Its arguments are the postponed range, the condition, the real time, the time to set on the target,
// and the fields.
var compareFieldsScript = fmt.Sprintf(`local key, new = KEYS[1], tonumber(ARGV[4])
for i = 6, #ARGV do
	local at = redis.call('HPEXPIRETIME', key, 'FIELDS', 1, ARGV[i])[1]
	if at >= tonumber(ARGV[1]) and at <= tonumber(ARGV[2]) then at = at - %d elseif at == -1 then at = math.huge end
	if ARGV[3] == 'GT' and new > at or ARGV[3] == 'LT' and new < at then
		redis.call('HPEXPIREAT', key, ARGV[5], 'FIELDS', 1, ARGV[i])
	end
end`, int64(postponementMS))

// postponeFields is postponeCommand for HPEXPIREAT. A master replicates the command with its condition, which may hold
// for only some of the fields.
func (m *migration) postponeFields(args [][]byte) [][]byte {
	key, realAt, first := args[1], args[2], optionAt(args, 3, "FIELDS")+2
	if first == 2 || first > len(args) {
		return args
	}
	end := min(first+argCount(args, first-1), len(args))
	options := slices.Concat(args[:first], args[end:])
	args[2] = strconv.AppendInt(nil, min(m.postponeTime(key, int64(number(args, 2)), true), fieldExpiryMaxMS), 10)
	for _, condition := range []string{"GT", "LT"} {
		if m.postponed[m.db][string(key)] && optionAt(options, 3, condition) > 0 {
			fromMS, toMS := m.postponedRange()
			script := [][]byte{[]byte("EVAL"), []byte(compareFieldsScript), []byte("1"), key,
				strconv.AppendInt(nil, fromMS, 10), strconv.AppendInt(nil, toMS, 10), []byte(condition), realAt, args[2]}
			return append(script, args[first:end]...)
		}
	}
	return args
}

// trackMoves records a key's new location when a command moves or copies a key that has postponed times. The old names
// stay recorded, because the target may refuse the command.
func (m *migration) trackMoves(name string, args [][]byte) {
	carry := func(fromDB int, from string, toDB int, to string) {
		if hasFields, ok := m.postponed[fromDB][from]; ok {
			m.postponed.add(toDB, to, hasFields)
		}
	}
	switch db := m.db; name {
	case "RENAME", "RENAMENX", "COPY":
		if i := optionAt(args, 3, "DB"); i > 0 {
			db = number(args, i+1)
		}
		carry(m.db, string(args[1]), db, string(args[2]))
	case "MOVE":
		carry(db, string(args[1]), number(args, 2), string(args[1]))
	case "SWAPDB":
		a, b := number(args, 1), number(args, 2)
		for _, from := range []int{a, b} {
			for key := range m.postponed[from] {
				carry(from, key, a+b-from, key)
			}
		}
	}
}
