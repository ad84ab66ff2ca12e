package accounts

import (
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
)

func withHosts(t *testing.T, p personality.Personality, hosts ...string) *Accounts {
	t.Helper()
	s := store{}
	for _, host := range hosts {
		s["user"] = append(s["user"], accountKey("u", host))
		s["db"] = append(s["db"], map[string]string{"User": "u", "Host": host, "Db": "d", "Select_priv": "Y"})
	}
	a, err := Load(s, nil, p)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// The expected results of these tests come from MySQL 5.5.9 and 8.4.
func TestNetworks(t *testing.T) {
	for host, want := range map[string][personality.Count]bool{
		"127.0.0.0/255.0.0.0": {true, true}, "127.000.0.0/255.0.0.0": {true, true}, "127.0.0.5/255.0.0.255": {true, false},
		"127.0.0.0/8": {false, true}, "127.0.0.0/08": {false, true}, "127.0.0.5/32": {false, true}, "0.0.0.0/0": {false, true},
		"0.0.0.0/0.0.0.0": {}, "127.0.0.5/24": {}, "127.0.0.5/255.255.255.0": {}, "127.0.0.0/33": {}, "127.0.1.0/24": {},
	} {
		for p := range personality.Personality(personality.Count) {
			if have := withHosts(t, p, host).Login("u", "127.0.0.5", "127.0.0.5") != nil; have != want[p] {
				t.Errorf("%v, %s: admitted: %t", p, host, have)
			}
		}
	}
}

func TestOrderOfHosts(t *testing.T) {
	order := []string{"127.0.0.1", "127.0.0.0/8", "127.0.0.0/24", "127.0.0.0/255.255.255.0", "127.0.0.0/255.0.0.0", "web", "127.%", "%.1", "%", ""}
	for i, want := range order {
		hosts := slices.Clone(order[i:])
		slices.Reverse(hosts)
		a := withHosts(t, personality.MySQL84, hosts...)
		l := a.Login("u", "web", "127.0.0.1")
		if l == nil || l.Host != want {
			t.Fatalf("have %+v, want %q", l, want)
		}
		if have := a.NewSecurityContext(l, "u", "web", "127.0.0.1").OnSchema("d"); have != Select {
			t.Errorf("%q has %v", want, have)
		}
	}
}

func TestLocalhostKeepsHidingItsAddress(t *testing.T) {
	if l := withHosts(t, personality.MySQL84, "localhost", "127.0.0.1").Login("u", "localhost", "127.0.0.1"); l.Host != "localhost" {
		t.Error(l.Host)
	}
}

func TestAnonymousLocalhostHidesNoAddress(t *testing.T) {
	for _, c := range [][2]string{{"127.0.0.0/255.0.0.0", "127.0.0.1"}, {"::1", "::1"}} {
		a, err := Load(store{"user": {accountKey("", "localhost"), accountKey("u", c[0])}}, nil, personality.MySQL84)
		if err != nil {
			t.Fatal(err)
		}
		if l := a.Login("u", "localhost", c[1]); l.User != "u" {
			t.Errorf("%s: logged in as the anonymous user", c[0])
		}
	}
}

// MySQL checks only the account of exactly that name, although the object runs as the matching one.
func TestDefinerHostDoesNotHideSystemUser(t *testing.T) {
	s := store{"user": {accountKey("boss", "%"), accountKey("u", "%")}}
	for privilege, user := range map[string]string{SystemUser: "boss", SetAnyDefiner: "u", nonexistentDefiner: "u"} {
		s["global_grants"] = append(s["global_grants"], map[string]string{"USER": user, "HOST": "%", "PRIV": privilege})
	}
	a, err := Load(s, nil, personality.MySQL84)
	if err != nil {
		t.Fatal(err)
	}
	r := a.NewSecurityContext(a.Account("u", "%"), "u", "web", "")
	if r.CheckDefiner("nobody", "web") != nil || r.CheckDefiner("boss", "web") == nil || r.CheckOwner(Name{"boss", "web"}) == nil {
		t.Error(r.CheckDefiner("nobody", "web"), r.CheckDefiner("boss", "web"), r.CheckOwner(Name{"boss", "web"}))
	}
}
