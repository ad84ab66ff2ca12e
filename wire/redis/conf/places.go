package conf

import "errors"

// Places records the addresses on which a server listens. The addresses cannot change while the server runs.
type Places [len(places)]*string // the initial values

// The variable `places` lists the address parameters, each with Redis's error for a failed change.
var places = [...]struct{ name, refusal string }{
	{"port", "Unable to listen on this port. Check server logs."}, {"tls-port", "Unable to listen on this port. Check server logs."},
	{"bind", "Failed to bind to specified addresses."},
}

// Same returns an error if an address differs from its value at the first call.
func (x *Places) Same(s *Set) error {
	for i, p := range places {
		now := s.Text(p.name)
		if x[i] == nil {
			x[i] = &now
		} else if *x[i] != now {
			return &SetError{Name: p.name, Why: errors.New(p.refusal)}
		}
	}
	return nil
}
