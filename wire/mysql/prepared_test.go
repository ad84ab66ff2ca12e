package mysql

import (
	"errors"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

func TestRefusedExecutionKeepsItsTypes(t *testing.T) {
	refusal := errors.New("too much long data")
	s := &statement{types: make([]parameterType, 1), long: make([][]byte, 1), values: make([]values.Value, 1), broken: refusal}
	c := &conn{statements: map[uint32]*statement{1: s}}
	const id, head, nulls, withTypes = "\x01\x00\x00\x00", "\x00\x01\x00\x00\x00", "\x00", "\x01"
	if err := c.execute(append([]byte(id+head+nulls+withTypes), byte(disk.TypeBlob), 0)); err != refusal {
		t.Fatal(err)
	}
	if !s.bind([]byte(nulls+"\x00\x05hello")) || string(s.values[0].Bytes()) != "hello" {
		t.Errorf("the next execution has the value %q", s.values[0].Text(nil))
	}
}

func TestStatementIDsSkipOpenStatementsAfterTheWrap(t *testing.T) {
	open := &statement{}
	c := &conn{session: &session{}, statements: map[uint32]*statement{1: open}, prepared: 1<<32 - 1}
	if err := c.prepare([]byte("DO 1")); err != nil || c.prepared != 2 || c.statements[1] != open {
		t.Errorf("the new statement has the ID %d: %v", c.prepared, err)
	}
}
