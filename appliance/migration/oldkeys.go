package migration

import (
	"context"
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// With Config.Overwrite, the target may have keys that the source lacks. A command that created a new key on the source
// would append to such a key on the target. The import therefore lists these keys, and deletes each before the first
// command that writes it.

// listOldKeys notes the names of the target's keys.
func (m *migration) listOldKeys(ctx context.Context) error {
	m.oldKeys = keySet{}
	for _, server := range m.target.servers() {
		err := scanKeys(ctx, server, noKeyLimit, func(db int, names []resp.Value) error {
			for _, name := range names {
				m.oldKeys.add(db, string(name.Text), false)
			}
			return nil
		})
		if errors.Is(err, errRefused) {
			m.hasUnlistedKeys = true
			m.config.Note(fmt.Sprintf("the target does not list its keys (%v): if the source creates a key that already exists on the target, the two values are merged", err))
		} else if err != nil {
			return fmt.Errorf("%w: %w", ErrTarget, err)
		}
	}
	return nil
}

// deleteOldKeys deletes the old keys that would be written by a command from the source. It fails if the command reads
// an old key, because the command would then have a different result than on the source.
func (m *migration) deleteOldKeys(name string, args [][]byte) error {
	if err := m.checkFlush(name); err != nil || len(m.oldKeys) == 0 {
		return err
	}
	if name == "SWAPDB" {
		a, b := number(args, 1), number(args, 2)
		m.hasSwappedOldKeys = m.hasSwappedOldKeys || a != b && len(m.oldKeys[a])+len(m.oldKeys[b]) > 0
		m.oldKeys[a], m.oldKeys[b] = m.oldKeys[b], m.oldKeys[a]
	}
	row := commandTable.Find(args)
	if row == nil || !row.ArityOK(len(args)) {
		return nil
	}
	if name == "MOVE" {
		return m.deleteOldKey(number(args, 2), args[1])
	}
	if i := optionAt(args, 3, "DB"); name == "COPY" && i > 0 {
		return m.deleteOldKey(number(args, i+1), args[2])
	}
	keys, _ := row.AppendKeys(nil, args)
	for _, k := range keys {
		switch _, isOld := m.oldKeys[m.db][string(args[k.Arg])]; {
		case !isOld || k.Access&command.NotKey != 0:
		case k.Access&command.Reads != 0:
			return fmt.Errorf("%w: the source's %s reads key %.100q, which only the target has; rename or delete it there", ErrTarget, name, args[k.Arg])
		default:
			if err := m.deleteOldKey(m.db, args[k.Arg]); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkFlush fails if a command from the source is a flush that would erase old keys.
func (m *migration) checkFlush(name string) error {
	if name == "FLUSHALL" && (m.hasUnlistedKeys || m.oldKeys.len() > 0) || name == "FLUSHDB" && (m.hasUnlistedKeys || len(m.oldKeys[m.db]) > 0) {
		return fmt.Errorf("%w: the source's %s would erase keys that only the target has, and was not applied", ErrTarget, name)
	}
	return nil
}

func (m *migration) deleteOldKey(db int, key []byte) error {
	if _, ok := m.oldKeys[db][string(key)]; !ok {
		return nil
	}
	delete(m.oldKeys[db], string(key))
	selected := m.db
	if err := m.choose(db); err != nil {
		return err
	}
	if err := m.send(fmt.Sprintf("DEL %.100q", key), "DEL", string(key)); err != nil {
		return err
	}
	return m.choose(selected)
}

// noteOldKeys reports the old keys that remain.
func (m *migration) noteOldKeys() {
	if n := m.oldKeys.len(); n > 0 && m.lastInfo["cluster_enabled"] != "1" {
		m.config.Note(fmt.Sprintf("the target keeps %s that the source does not have. If they are left over from an earlier import of this source, "+
			"the source has deleted them since that import", keyCount(int64(n))))
	}
	if m.hasSwappedOldKeys {
		m.config.Note("WARNING: the source's SWAPDB has also moved the target's own keys to the other database")
	}
}
