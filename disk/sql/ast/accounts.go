package ast

type (
	// A CreateUser is CREATE USER, CREATE ROLE or ALTER USER. SET DEFAULT ROLE, and SET PASSWORD with a clear password,
	// are forms of ALTER USER.
	CreateUser struct {
		Alter, Role        bool
		SetPassword        bool
		IfClause           bool // IF NOT EXISTS, or IF EXISTS for ALTER USER
		Users              []User
		DefaultRoles       *RoleSet
		TLS                TLSRequirement
		Limits             map[string]uint64
		Lock, Unlock       bool
		Expire             bool   // PASSWORD EXPIRE
		Lifetime           *int   // of the password, in days; 0: NEVER; LifetimeDefault: DEFAULT
		Comment, Attribute []byte // nil if the clause is absent
		OptionsText        string // the clauses after the accounts, as they were written
	}
	// A DropUser is DROP USER or DROP ROLE.
	DropUser struct {
		Role, IfExists bool
		Users          []Account
	}
	// A RoleSet selects among the roles of an account. The zero value is NONE.
	RoleSet struct {
		Default, All bool
		Roles        []Account // with All, the exceptions
	}
	// A Credential is a password in its stored form.
	Credential struct{ Plugin, Hash string }
)

// LifetimeDefault is the lifetime of PASSWORD EXPIRE DEFAULT.
const LifetimeDefault = -1
