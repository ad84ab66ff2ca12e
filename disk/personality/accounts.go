package personality

// HasRoles reports whether the grant tables have the layout of MySQL 8. It holds roles, dynamic privileges, locked and
// expired accounts, longer user names and the hashes of caching_sha2_password.
func (p Personality) HasRoles() bool { return p == MySQL84 }

// DefaultsToSHA2 reports whether the handshake and new accounts use caching_sha2_password.
func (p Personality) DefaultsToSHA2() bool { return p == MySQL84 }

// ClosesOnFailedChangeUser reports whether a failed COM_CHANGE_USER ends the connection.
func (p Personality) ClosesOnFailedChangeUser() bool { return p == MySQL84 }

// GeneratesCertificate reports whether a server without a certificate offers TLS with a self-signed one.
func (p Personality) GeneratesCertificate() bool { return p == MySQL84 }

// GrantCreatesUsers reports whether GRANT creates accounts, and sets their passwords and options.
func (p Personality) GrantCreatesUsers() bool { return p == MySQL55 }

// ChangesAccountsAtomically reports whether a statement that fails for one account changes none.
func (p Personality) ChangesAccountsAtomically() bool { return p == MySQL84 }

// SetsClearPasswords reports whether SET PASSWORD takes a password, rather than its hash.
func (p Personality) SetsClearPasswords() bool { return p == MySQL84 }

// HidesPasswords reports whether passwords are removed from statements before they are logged.
func (p Personality) HidesPasswords() bool { return p == MySQL84 }

// CountsNamedLocks reports whether GET_LOCK keeps the session's other locks, and counts repeated calls.
func (p Personality) CountsNamedLocks() bool { return p == MySQL84 }

// OrdersTriggers reports whether a table may have several triggers for one timing and event.
func (p Personality) OrdersTriggers() bool { return p == MySQL84 }

// StacksDiagnostics reports whether conditions follow the SQL standard: each statement clears them, the innermost
// block's handler catches them, and a handler that ends removes them.
func (p Personality) StacksDiagnostics() bool { return p == MySQL84 }

// HasRevisedPrivileges reports whether FOR UPDATE and foreign keys need privileges of their own, a session's temporary
// tables need none, and an upsert needs UPDATE only on the columns that it updates.
func (p Personality) HasRevisedPrivileges() bool { return p == MySQL84 }

// SkipGrantsSkipsNetworking reports whether skip-grant-tables implies skip-networking.
func (p Personality) SkipGrantsSkipsNetworking() bool { return p == MySQL84 }

// HasNetworkPrefixes reports whether an account's host may be written as 10.0.0.0/8. A netmask must then be contiguous, and
// addresses and networks take precedence over names.
func (p Personality) HasNetworkPrefixes() bool { return p == MySQL84 }

// RanksLoneWildcardLast reports whether a pattern such as %.example.com takes precedence over %.
func (p Personality) RanksLoneWildcardLast() bool { return p == MySQL84 }

// UsesHostTable reports whether an empty host in mysql.db defers to mysql.host. Otherwise it matches any host.
func (p Personality) UsesHostTable() bool { return p == MySQL55 }

// ShortensGrantedDatabases reports whether GRANT and REVOKE ON db.* shorten a name that mysql.db cannot hold. Otherwise they
// refuse it.
func (p Personality) ShortensGrantedDatabases() bool { return p == MySQL55 }
