package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// itemFrameBytes is the total size of the items stored by one task on the event loop. Such a task takes less than a
// millisecond.
const itemFrameBytes = 64 << 10

// ErrIncomplete is wrapped by the error of a RestoreLive that failed after changing the node.
var ErrIncomplete = errors.New("only some keys are restored; repeat the restore with --overwrite")

// A target is a node that receives items.
type target struct {
	*call
	items []byte
}

// RestoreLive writes the backup's keys into the dialled node, or into its cluster. Unless overwrite is set, the
// destination must have no keys. `inexact` is as in Destination.
func (b *Backup) RestoreLive(ctx context.Context, dial Dialer, overwrite, inexact bool, p *Progress) (r Restored, err error) {
	if b.Keys == nil {
		return r, errors.New("the backup has no keys; tables are restored into a directory")
	}
	if reason := b.Keys.doubt(); reason != "" {
		accepting := restorer{to: Destination{Inexact: inexact}}
		if err := accepting.inexact(reason); err != nil {
			return r, err
		}
		r.Warnings = accepting.Warnings
	}
	local, err := dial.describe(ctx, 0)
	if err != nil {
		return r, err
	}
	if local.Owners == nil {
		return r, errors.New("the server has no keys; tables are restored into a directory")
	}
	if b.Keys.Users != nil {
		r.Warnings = append(r.Warnings, "Redis's users are not restored into a running node; a restore with --data DIR --only keys writes them to "+UsersFile)
	}
	owners, slots := local.slotsByOwner()
	for _, id := range owners {
		d, err := dial.describe(ctx, id)
		if err == nil {
			err = b.checkTarget(d, overwrite)
		}
		if err != nil {
			return r, err
		}
		for _, protocol := range b.Keys.Logins {
			if !slices.Contains(d.Logins, protocol) && !slices.Contains(r.Unprotected, protocol) {
				r.Unprotected = append(r.Unprotected, protocol)
			}
		}
	}
	if err := b.verify(ctx, b.Keys.files(), p); err != nil {
		return r, err
	}
	targets := map[route.NodeID]*target{}
	for _, id := range owners {
		c, err := dial.call(ctx, request{Op: opRestore, Node: id, Slots: slots[id], Functions: b.Keys.Functions, WantsEmpty: !overwrite})
		if err != nil {
			return r, err
		}
		defer c.close()
		targets[id] = &target{call: c}
	}
	err = b.sendItems(ctx, p, func(slot uint16) *target { return targets[local.Owners[slot]] }, &r)
	for _, id := range owners {
		if err == nil {
			err = targets[id].finish(&r)
		}
	}
	if err != nil {
		return r, errors.Join(cmp.Or(ctx.Err(), err), ErrIncomplete)
	}
	return r, nil
}

// checkTarget refuses a node that has keys, or whose clients could not access some of the backup's keys.
func (b *Backup) checkTarget(d *description, overwrite bool) error {
	name := "the node"
	if d.Node != 0 {
		name = fmt.Sprint("node ", d.Node)
	}
	if d.NoRestore != "" {
		return errors.New(d.NoRestore)
	}
	if !d.Empty && !overwrite {
		return fmt.Errorf("%s has keys or functions; flush it, or pass --overwrite to replace those that are also in the backup", name)
	}
	for _, n := range b.Keys.Nodes {
		switch {
		case d.Databases == 0 && (n.Containers || n.Highest > 0 || len(b.Keys.Functions) > 0):
			return fmt.Errorf("the backup has Redis data, but %s does not serve Redis", name)
		case n.Highest > 0 && n.Highest >= d.Databases:
			return fmt.Errorf("the backup has keys in Redis database %d, and %s has only %d (a cluster has only one database, unless a single node owns all keys)", n.Highest, name, d.Databases)
		}
	}
	return nil
}

func (b *Backup) sendItems(ctx context.Context, p *Progress, ownerOf func(slot uint16) *target, r *Restored) error {
	var encoder rdb.Encoder
	var value []byte
	nowMS := time.Now().UnixMilli()
	return b.eachReplay(ctx, p, func(from *replay) error {
		return from.eachItem(func(item *record.Record, stored uint16) error {
			if item.Type == record.TypePacked {
				from.space.SelectStored(stored)
				from.space.Lock(item.Key, 0)
				value = encoder.AppendDump(value[:0], from.space.View(item.Key))
				from.space.Unlock()
			} else {
				from.look(item, stored, func(it slab.Item) { value = it.AppendValue(value[:0]) })
			}
			item.Value = value
			r.countKey(item, nowMS)
			t := ownerOf(slotOf(item.Stamp))
			if t.items = record.Append(t.items, item); len(t.items) < itemFrameBytes {
				return nil
			}
			return t.flush()
		})
	})
}

func (t *target) flush() error {
	if err := writeFrame(t.conn, frameItems, t.items); err != nil {
		return t.writeError(err)
	}
	t.items = t.items[:0]
	return nil
}

// finish returns when the node has stored everything.
func (t *target) finish(r *Restored) error {
	if err := t.flush(); err != nil {
		return err
	}
	if err := writeMessage(t.conn, request{Op: opCut}); err != nil {
		return t.writeError(err)
	}
	var done report
	err := t.in.readMessage(&done)
	if r.Evicted += done.Evicted; done.Note != "" {
		r.Warnings = append(r.Warnings, "WARNING: "+done.Note)
	}
	return t.wrap(err)
}
