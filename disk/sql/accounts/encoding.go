package accounts

import "github.com/pandabeardb/panda/internal/varbin"

// A coder encodes or decodes the fields of a snapshot, so that one list of fields serves both directions.
type coder struct {
	out []byte
	in  *varbin.Reader // nil when encoding
}

// AppendEncoded appends the snapshot to dst in the form that Decode reads. The shards of a cluster get their accounts
// this way.
func (a *Accounts) AppendEncoded(dst []byte) []byte {
	c := coder{out: dst}
	c.accounts(a)
	return c.out
}

// Decode reads a snapshot, which must end the input.
func Decode(r *varbin.Reader) *Accounts {
	a := &Accounts{}
	(&coder{in: r}).accounts(a)
	a.addIndexes()
	return a
}

func (c *coder) accounts(a *Accounts) {
	codeList(c, &a.users, func(u *userRow) {
		c.texts(&u.User, &u.Host, &u.Password, &u.Plugin, &u.AuthString, &u.TLS.Type, &u.TLS.Cipher, &u.TLS.Issuer, &u.TLS.Subject)
		codeNumbers(c, &u.QuestionsMax, &u.UpdatesMax, &u.ConnectionsMax, &u.UserConnectionsMax)
		codeNumbers(c, &u.access)
	})
	for _, list := range []*[]schemaGrant{&a.schemas, &a.hosts} {
		codeList(c, list, func(g *schemaGrant) {
			c.texts(&g.host, &g.user, &g.schema)
			codeNumbers(c, &g.access)
		})
	}
	for _, list := range []*[]objectGrant{&a.tables, &a.routines} {
		codeList(c, list, c.objectGrant)
	}
	codeList(c, &a.proxies, func(g *proxyGrant) {
		c.texts(&g.host, &g.user, &g.proxiedHost, &g.proxiedUser)
		c.flag(&g.withGrant)
	})
	if a.personality.HasRoles() || c.in != nil && c.in.More() { // earlier releases end here
		c.roles(a)
	}
}

func (c *coder) roles(a *Accounts) {
	codeNumbers(c, &a.personality)
	for i := range a.users {
		u := &a.users[i]
		c.flag(&u.Locked)
		c.flag(&u.Expired)
		c.flag(&u.HasLifetime)
		codeNumbers(c, &u.LifetimeDays, &u.PasswordChanged)
	}
	for _, list := range []*[]membership{&a.memberships, &a.defaultRoles} {
		codeList(c, list, func(m *membership) {
			c.texts(&m.role.User, &m.role.Host, &m.member.User, &m.member.Host)
			c.flag(&m.admin)
		})
	}
	codeList(c, &a.dynamic, func(g *dynamicGrant) {
		c.texts(&g.to.User, &g.to.Host, &g.privilege)
		c.flag(&g.grantable)
	})
	if c.in == nil || c.in.More() { // a stored snapshot may end here
		for i := range a.users {
			c.texts(&a.users[i].attributes)
		}
	}
}

func (c *coder) objectGrant(g *objectGrant) {
	c.texts(&g.host, &g.user, &g.schema, &g.name, &g.grantor)
	c.flag(&g.function)
	codeNumbers(c, &g.access)
	codeList(c, &g.columns, func(column *columnGrant) {
		c.texts(&column.name)
		codeNumbers(c, &column.access)
	})
}

func (c *coder) texts(fields ...*string) {
	for _, field := range fields {
		if c.in != nil {
			c.in.Text(field)
		} else {
			c.out = varbin.AppendBytes(c.out, *field)
		}
	}
}

func (c *coder) flag(field *bool) {
	if c.in != nil {
		c.in.Flags(field)
	} else {
		c.out = varbin.AppendFlags(c.out, *field)
	}
}

func codeNumbers[T ~uint8 | ~uint32 | ~uint64](c *coder, fields ...*T) {
	for _, field := range fields {
		if c.in != nil {
			*field = T(c.in.Uint())
		} else {
			c.out = varbin.AppendUints(c.out, uint64(*field))
		}
	}
}

func codeList[T any](c *coder, list *[]T, element func(*T)) {
	if c.in != nil {
		*list = make([]T, c.in.Count())
	} else {
		c.out = varbin.AppendUints(c.out, uint64(len(*list)))
	}
	for i := range *list {
		element(&(*list)[i])
	}
}
