package mysqlfaults

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestCheckFindsPlantedFaults runs all forms on MySQL 5.5.9, and then plants differences between the history and the
// database.
func TestCheckFindsPlantedFaults(t *testing.T) {
	socket := mysqld.Start(t, mysqld.NewDir(t), "--skip-grant-tables=0", "--innodb-flush-log-at-trx-commit=0").Socket()
	conn, err := mysqld.Dial(socket, "root")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	d, random, s := goDriver(t, "go-sql-driver", "unix", ""), rand.New(rand.NewPCG(1, 0)), newShop(t, "shop")
	if err := s.create(conn); err != nil {
		t.Fatal(err)
	}
	run := func(x *transaction) {
		t.Helper()
		if x.run(d, socket, "", func() {}); x.failure != nil {
			t.Fatal(x)
		}
	}
	check := func() string {
		t.Helper()
		contents, err := s.read(conn)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(s.check(contents), "\n")
	}
	for _, f := range slices.Concat(rowForms, rareForms) {
		for done := false; !done; {
			st := s.newStep(random, f)
			x := s.alone(st)
			if !st.alone {
				x = s.together(random, committed, st)
			}
			run(x)
			s.record(x)
			done = st.form == f
		}
	}
	for range 200 {
		x := s.newTransaction(random)
		run(x)
		s.record(x)
	}
	if findings := check(); findings != "" {
		t.Fatal(findings)
	}

	runHalf := func(x *transaction) { // the transaction commits after the first statement of its second step
		x.actions = append(x.actions[:3:3], action{call: call{"commit"}})
		run(x)
	}
	runTwice := func(x *transaction) { run(x); run(x) }
	for _, c := range []struct {
		does    func(*transaction)
		outcome outcome
		want    string
		visible bool // a reader notices it too
	}{
		{func(*transaction) {}, unknown, "", false},
		{run, unknown, "", false},
		{func(*transaction) {}, acknowledged, "lost", true},
		{run, refused, "committed", false},
		{run, absent, "committed", false},
		{runTwice, acknowledged, "repeated", false},
		{runTwice, unknown, "partial", false},
		{runHalf, acknowledged, "partial", true},
		{runHalf, unknown, "partial", true},
		{runHalf, refused, "partial", true},
	} {
		s = newShop(t, "shop")
		if err := s.create(conn); err != nil {
			t.Fatal(err)
		}
		x := s.together(random, committed, s.newStep(random, rowForms[0]))
		c.does(x)
		x.outcome = c.outcome
		s.record(x)
		if got := check(); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", x, got, c.want)
		}
		if finding, err := s.audit(conn); err != nil || (finding != "") != c.visible {
			t.Errorf("%s: a reader finds %q, %v", x, finding, err)
		}
	}
}

func TestOnlyInterruptedDDLExcusesACopy(t *testing.T) {
	const halts = "[mysql] the replica halts, and keeps its directory until a copy replaces it: "
	for line, want := range map[string]int{
		halts + replicaDiffers + "entry 7: Duplicate entry":                                                        1,
		halts + "it has a damaged or wrong table":                                                                  1,
		"[mysql] the replica's directory cannot be used: " + replicaDiffers + "its binary log is incomplete":       1,
		"[mysql] an attempt to move a database failed: the copy of d.t differs from the original":                  1,
		halts + replicaDiffers + "while it was the leader, it changed table d.t, and the change was not committed": 0,
		halts + replicaDiffers + "a crash interrupted a statement on d.t":                                          0,
		"installed a copy of the data":                                                                             0,
	} {
		if got, _ := findDivergence(line); len(got) != want {
			t.Errorf("%s: got %q", line, got)
		}
	}
}

const replicaDiffers = "the replica does not match the cluster's log: "
