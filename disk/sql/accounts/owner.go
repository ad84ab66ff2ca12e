package accounts

import (
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

const creatorPrivileges = Execute | AlterRoutine

// GrantToCreator grants EXECUTE and ALTER ROUTINE to the creator of a routine, unless the creator already has them.
func (a *Accounts) GrantToCreator(by *Grantor, schema, name string, function bool) ([]Change, error) {
	if by.Context.OnRoutine(schema, name, function)&creatorPrivileges == creatorPrivileges {
		return nil, nil
	}
	return a.grantRoutine(&ast.Grant{Kind: ast.Named[ast.GrantObject](strings.ToLower(routineType(function))), Name: name}, by, creatorPrivileges, schema, by.Context.name, by.Context.host)
}

// RevokeOnRoutine revokes all privileges on a dropped routine.
func (a *Accounts) RevokeOnRoutine(schema, name string, function bool) (changes []Change) {
	for i := range a.routines {
		if r := &a.routines[i]; r.schema == schema && isSameRoutine(r.name, name) && r.function == function {
			changes = append(changes, Change{Table: "procs_priv", Key: r.key("Routine_name")})
		}
	}
	return changes
}

// isSameRoutine compares names as the keys of mysql.proc and mysql.procs_priv do, which ignore case and accents.
func isSameRoutine(a, b string) bool {
	if strings.EqualFold(a, b) {
		return true
	}
	allASCII := utf8.RuneCountInString(a)+utf8.RuneCountInString(b) == len(a)+len(b)
	return !allASCII && collation.Comparer(collation.ByName("utf8_general_ci"))([]byte(a), []byte(b)) == 0
}
