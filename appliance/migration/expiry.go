package migration

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// This file restores the expiry times that postpone.go has changed. An import visits only the keys that it has
// recorded, because several imports may fill one target at once. The keys of an import that was killed are found by a
// scan.

const (
	sampledKeys = 200 // keys sampled from each database of a non-empty target; also the size of a scan's steps
	noKeyLimit  = math.MaxInt
)

// The scripts' arguments are the range of postponed times and the word 'restore'. Without that word, the scripts change
// nothing. They return whether they found a postponed time, and a cursor. A script is needed because clients may be
// changing the key.
// fieldsScript also visits some of a hash's fields, starting at the cursor in its last argument.
var (
	keyCheck = fmt.Sprintf(`local k, found = KEYS[1], 0
local function real(at)
	if at < tonumber(ARGV[1]) or at > tonumber(ARGV[2]) then return end
	found = 1
	return ARGV[3] == 'restore' and at - %d
end
local at = real(redis.call('PEXPIRETIME', k))
if at then redis.call('PEXPIREAT', k, at) end
`, int64(postponementMS))
	keyScript    = keyCheck + `return {found, '0'}`
	fieldsScript = keyCheck + `if redis.call('TYPE', k).ok ~= 'hash' then return {found, '0'} end
local probe = redis.pcall('HPEXPIRETIME', k, 'FIELDS', 1, '')
if probe.err and probe.err:lower():find('unknown') then return {found, '0'} end
local part = redis.call('HSCAN', k, ARGV[4], 'COUNT', 500, 'NOVALUES')
for _, f in ipairs(part[2]) do
	at = real(redis.call('HPEXPIRETIME', k, 'FIELDS', 1, f)[1])
	if at then redis.call('HPEXPIREAT', k, at, 'FIELDS', 1, f) end
end
return {found, part[1]}`
)

func newMigration(c *Config, p *Progress) *migration {
	m := &migration{config: c, progress: p, checked: map[int]bool{0: true}, sample: sample{}, impliedDB: noDB}
	m.beganMS, m.postponed, m.pruneAt = time.Now().UnixMilli(), keySet{}, pruneMin
	return m
}

// checkRestorable reports whether the target lets an import restore a key's expiry time.
func checkRestorable(c *Config, key string) error {
	const script = `redis.call('PEXPIRETIME', KEYS[1])
if not redis.acl_check_cmd('PEXPIREAT', KEYS[1], '1') then return redis.error_reply('NOPERM the user may not run PEXPIREAT') end`
	m := newMigration(c, &Progress{})
	return m.withNewTarget(func() error { return m.send("EVAL", "EVAL", script, "1", key) })
}

// warnOfKilledImport checks a sample of the target's keys for postponed expiry times. A new import would not replace
// keys that the source no longer has.
func warnOfKilledImport(ctx context.Context, c *Config) {
	m := newMigration(c, &Progress{})
	err := m.withNewTarget(func() error { return m.findAbandoned(ctx, sampledKeys) })
	if err == nil && m.postponed.len() > 0 {
		c.Note("some expiry times on the target are still postponed, probably because an earlier import was killed: run `panda import --restore-expiry` after this import")
	}
}

// endPostponing restores the expiry times after the last command. It uses a new connection, because the old one may be
// broken or in the middle of a transaction.
func (m *migration) endPostponing() error {
	n := m.postponed.len()
	if n == 0 {
		return nil
	}
	m.config.Note("restoring the expiry times of up to " + keyCount(int64(n)))
	if err := m.withNewTarget(m.restorePostponed); err != nil {
		return fmt.Errorf("%w: %w", ErrPostponed, err)
	}
	return nil
}

// withNewTarget runs `work` on a new connection, on which every refusal is an error.
func (m *migration) withNewTarget(work func() error) (err error) {
	if m.target, err = openTarget(&m.config.Target, true); err != nil {
		return err
	}
	m.db = 0
	err = work()
	if finishErr := m.target.finish(); err == nil {
		err = finishErr
	}
	if n, first, _ := m.target.refusals(); n > 0 && err == nil {
		err = fmt.Errorf("the target refused %d requests; the first: %.200s", n, first)
	}
	return err
}

func (m *migration) restorePostponed() error {
	return m.eachDatabase(func(keys map[string]bool) error { return m.visit(keys, "restore", func(string) {}) })
}

// eachDatabase selects each database that has recorded keys, and calls `work` with those keys.
func (m *migration) eachDatabase(work func(keys map[string]bool) error) error {
	for db, keys := range m.postponed {
		err := m.choose(db)
		if errors.Is(err, ErrNotHeld) { // the target has also refused to move keys into this database
			continue
		}
		if err == nil {
			err = work(keys)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// visit runs the scripts on keys of the selected database, and calls the function `found` for each key that had a
// postponed time.
func (m *migration) visit(keys map[string]bool, mode string, found func(key string)) error {
	fromMS, toMS := m.postponedRange()
	from, to := strconv.FormatInt(fromMS, 10), strconv.FormatInt(toMS, 10)
	var unfinished [][2]string // keys and cursors
	step := func(script, key, cursor string) error {
		m.request = resp.AppendRequest(m.request[:0], "EVAL", script, "1", key, from, to, mode, cursor)
		return m.target.ask(fmt.Sprintf("the expiry time of %.100q", key), m.request, func(v resp.Value) {
			if len(v.Values) != 2 {
				return
			}
			if string(v.Values[0].Text) == "1" {
				found(key)
			}
			if next := string(v.Values[1].Text); next != "0" {
				unfinished = append(unfinished, [2]string{key, next})
			}
		})
	}
	for key, hasFields := range keys {
		script := keyScript
		if hasFields {
			script = fieldsScript
		}
		if err := step(script, key, "0"); err != nil {
			return err
		}
	}
	for {
		if err := m.target.settle(); err != nil || len(unfinished) == 0 {
			return err
		}
		round := unfinished
		unfinished = nil
		for _, rest := range round {
			if err := step(fieldsScript, rest[0], rest[1]); err != nil {
				return err
			}
		}
	}
}

// prune forgets the recorded keys that the target no longer has. It runs whenever the number of recorded keys has
// doubled.
func (m *migration) prune() error {
	if m.inTransaction || m.postponed.len() < m.pruneAt {
		return nil
	}
	db := m.db
	err := m.eachDatabase(func(keys map[string]bool) error {
		var gone []string
		for key := range keys {
			m.request = resp.AppendRequest(m.request[:0], "EXISTS", key)
			err := m.target.ask("EXISTS", m.request, func(v resp.Value) {
				if string(v.Text) == "0" {
					gone = append(gone, key)
				}
			})
			if err != nil {
				return err
			}
		}
		if err := m.target.settle(); err != nil {
			return err
		}
		for _, key := range gone {
			delete(keys, key)
		}
		return nil
	})
	if err != nil {
		return err
	}
	m.pruneAt = max(pruneMin, 2*m.postponed.len())
	return m.choose(db)
}

// RestoreExpiry restores the expiry times that a killed import has left postponed in c.Target, and returns the number
// of keys that had such times. It changes nothing while another import is connected.
func RestoreExpiry(ctx context.Context, c Config) (keys int, err error) {
	c.nameConnections(nil)
	m := newMigration(&c, &Progress{})
	err = m.withNewTarget(func() error {
		if err := m.findAbandoned(ctx, noKeyLimit); err != nil {
			return err
		}
		return m.restorePostponed()
	})
	return m.postponed.len(), err
}

// findAbandoned scans about keysMax keys in each of the target's databases, and records those with postponed times. It
// returns ErrOtherImport if those keys may belong to a running import.
func (m *migration) findAbandoned(ctx context.Context, keysMax int) error {
	servers := m.target.servers()
	for _, server := range servers {
		if err := scanKeys(ctx, server, keysMax, m.notePostponed); err != nil {
			return err
		}
	}
	if m.postponed.len() == 0 {
		return nil
	}
	for _, server := range servers { // after the scan, so that no import that wrote those keys is overlooked
		if id, err := otherImport(server); err != nil {
			return err
		} else if id != "" {
			return ErrOtherImport
		}
	}
	return nil
}

// scanKeys calls visit with the names of a server's keys, up to about keysMax keys per database.
func scanKeys(ctx context.Context, server Endpoint, keysMax int, visit func(db int, names []resp.Value) error) error {
	l, err := server.dial()
	if err != nil {
		return err
	}
	defer l.Close()
	for db := 0; ; db++ {
		if db > 0 {
			_, err := l.ask("SELECT", strconv.Itoa(db))
			if errors.Is(err, errRefused) { // there are no more databases
				return nil
			} else if err != nil {
				return err
			}
		}
		for cursor, seen, more := "0", 0, true; more; more = cursor != "0" && seen < keysMax {
			part, err := l.askValue("SCAN", cursor, "COUNT", strconv.Itoa(sampledKeys))
			if err = errors.Join(err, ctx.Err()); err != nil {
				return err
			}
			if len(part.Values) != 2 {
				return fmt.Errorf("%w: SCAN returns no cursor", ErrTarget)
			}
			cursor, seen = string(part.Values[0].Text), seen+len(part.Values[1].Values)
			if err := visit(db, part.Values[1].Values); err != nil {
				return err
			}
		}
	}
}

func (m *migration) notePostponed(db int, names []resp.Value) error {
	if len(names) == 0 {
		return nil
	}
	keys := make(map[string]bool, len(names))
	for _, name := range names {
		keys[string(name.Text)] = true
	}
	if err := m.choose(db); err != nil {
		return err
	}
	return m.visit(keys, "find", func(key string) { m.postponed.add(db, key, true) })
}
