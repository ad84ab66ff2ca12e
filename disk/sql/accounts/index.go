package accounts

// A userIndex lists, for each user name, the positions of its rows in ascending order.
type userIndex map[string][]int32

// indexes holds a userIndex for each long list of a snapshot.
type indexes struct{ users, schemas, tables, routines, memberships userIndex }

func indexByUser[T any](rows []T, user func(*T) string) userIndex {
	x := userIndex{}
	for i := range rows {
		name := user(&rows[i])
		x[name] = append(x[name], int32(i))
	}
	return x
}

// addIndexes builds the indexes that the snapshot has not taken from its predecessor.
func (a *Accounts) addIndexes() {
	x := &a.byUser
	if x.users == nil {
		x.users = indexByUser(a.users, func(u *userRow) string { return u.User })
	}
	if x.schemas == nil {
		x.schemas = indexByUser(a.schemas, func(g *schemaGrant) string { return g.user })
	}
	if x.tables == nil {
		x.tables = indexByUser(a.tables, func(g *objectGrant) string { return g.user })
	}
	if x.routines == nil {
		x.routines = indexByUser(a.routines, func(g *objectGrant) string { return g.user })
	}
	if x.memberships == nil {
		x.memberships = indexByUser(a.memberships, func(m *membership) string { return m.member.User })
	}
}

// first returns the position of the first matching row that belongs to a user or to the anonymous user, or -1.
func (x userIndex) first(user string, matches func(i int32) bool) int32 {
	found := int32(-1)
	for _, rows := range [...][]int32{x[user], x[""]} {
		for _, i := range rows {
			if found >= 0 && i >= found {
				break
			}
			if matches(i) {
				found = i
			}
		}
	}
	return found
}
