package migration

import (
	"strings"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A splitter adapts the source's commands to a target with several owners. Such a target refuses a request or
// transaction whose keys are in different slots.
type splitter struct {
	splits    bool       // the target has several owners
	isHolding bool       // between the source's MULTI and EXEC
	held      [][][]byte // the transaction's commands so far; an import that ends before the EXEC applies none of them
}

// applySplit is like apply, but sends a transaction as individual commands, and MSET as a SET for each key.
func (m *migration) applySplit(args [][]byte) error {
	if !m.splits || len(args) == 0 {
		return m.apply(args)
	}
	switch name := strings.ToUpper(string(args[0])); {
	case name == "MULTI":
		m.isHolding = true
	case name == "EXEC":
		held := m.held
		m.isHolding, m.held = false, nil
		for _, args := range held {
			if err := m.applySplit(args); err != nil {
				return err
			}
		}
	case m.isHolding:
		m.held = append(m.held, resp.CloneArgs(args))
	case name == "MSET" || name == "MSETNX": // the source replicates an MSETNX only if it succeeded
		for i := 1; i+1 < len(args); i += 2 {
			if err := m.apply([][]byte{[]byte("SET"), args[i], args[i+1]}); err != nil {
				return err
			}
		}
	default:
		return m.apply(args)
	}
	return nil
}
