package innodb

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// TestStoredForeignKeysFollowDDL compares the keys in memory with the dictionary after random DDL, of which some fails.
func TestStoredForeignKeysFollowDDL(t *testing.T) {
	g, random := newRig(t), rand.New(rand.NewPCG(1, 2))
	e, names := g.e, []string{"a", "A", "b", "c", "d", "é", "É", "t1_ibfk_1"}
	anyName := func() string { return fmt.Sprint("t", random.IntN(6)) }
	details := func() *disk.Details {
		d := &disk.Details{}
		for range random.IntN(4) {
			key := disk.ForeignKey{Columns: []string{"k"}, Schema: "d", Table: anyName(), References: []string{"id"}, OnDelete: "CASCADE"}
			if random.IntN(2) == 0 {
				key.Name = names[random.IntN(len(names))]
			}
			d.ForeignKeys = append(d.ForeignKeys, key)
		}
		return d
	}
	_, err := e.foreignKeys()
	g.require(err)
	first, succeeded := e.storedKeys, [4]int{}
	for range 300 {
		before, _ := e.foreignKeys()
		shown := fmt.Sprint(before.byChild, before.byParent)
		kind, target := random.IntN(len(succeeded)), g.namedTable(anyName())
		switch kind {
		case 0:
			err = e.Create(target, details())
		case 1:
			err = e.Drop(target)
		case 2:
			err = e.Rename(target, g.namedTable(anyName()))
		default:
			made := g.alterCopy(details())
			_, err = e.foreignKeys() // with the copy's pending keys
			g.require(err)
			if err = e.Replace(target, made); err != nil {
				g.require(e.Drop(made))
			}
		}
		if err == nil {
			succeeded[kind]++
		}
		if e.storedKeys != first || shown != fmt.Sprint(before.byChild, before.byParent) {
			t.Fatal("DDL has read all keys again, or has changed a published map")
		}
		g.checkStoredForeignKeys(names)
	}
	if slices.Min(succeeded[:]) < 5 {
		t.Errorf("too few statements succeeded: %v", succeeded)
	}
}

func (g *rig) checkStoredForeignKeys(names []string) {
	all, err := g.e.readForeignKeys()
	g.require(err)
	for _, name := range names {
		want := slices.ContainsFunc(all, func(r reference) bool { return strings.EqualFold(r.key.Name, name) })
		if has, err := g.e.HasForeignKey("d", name); has != want || err != nil {
			g.t.Fatalf("HasForeignKey(%s): %v, %v", name, has, err)
		}
	}
	order := g.e.foreignKeyOrder
	if len(order) != len(all) {
		g.t.Fatalf("the engine remembers the order of %d keys, but has %d", len(order), len(all))
	}
	slices.SortFunc(all, func(a, b reference) int { return order[a.id()] - order[b.id()] })
	byChild, byParent := map[string][]disk.ForeignKey{}, map[string][]reference{}
	for _, r := range all {
		r.created = order[r.id()]
		parent := pathOf(r.key.Schema, r.key.Table)
		byChild[r.table], byParent[parent] = append(byChild[r.table], r.key), append(byParent[parent], r)
	}
	have, err := g.e.foreignKeys()
	if g.require(err); !reflect.DeepEqual(have.byChild, byChild) || !reflect.DeepEqual(have.byParent, byParent) {
		g.t.Fatalf("got %v, want %v", have.byParent, byParent)
	}
}
