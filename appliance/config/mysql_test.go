package config

import "testing"

// TestEmptyMySQLListen checks that an empty list stays distinct from nil, which would make the server listen on every
// address.
func TestEmptyMySQLListen(t *testing.T) {
	c, exit := read("[mysql]\ndatadir = \"m\"\nsocket = \"s\"\nlisten = []\n")
	if exit != nil {
		t.Fatal(exit.Stderr)
	}
	if c.MySQL.Addresses == nil || len(c.MySQL.Addresses) > 0 {
		t.Errorf("the addresses are %#v", c.MySQL.Addresses)
	}
}
