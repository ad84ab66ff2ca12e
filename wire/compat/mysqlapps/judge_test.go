package mysqlapps

import (
	"cmp"
	"regexp"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A bench has panda's paths and the originals that judge them.
type bench struct {
	plain    *path   // panda, uncached
	others   []*path // panda's other paths
	original *path   // MySQL 5.5.9
	second   *path   // MySQL 5.7; nil if only 5.5.9 judges
}

func newBench(t *testing.T, withSecond bool) *bench {
	options := []string{"--innodb-flush-log-at-trx-commit=0", "--skip-sync-frm", "--skip-innodb-doublewrite", "--innodb-file-per-table=0"}
	panda := &server{name: "panda", t: t, start: func() *mysqld.Server { return mysqld.StartPanda(t, t.TempDir(), options...) }}
	b := &bench{plain: &path{server: panda, method: uncached}}
	for _, m := range []method{cached, prepared, unoptimized} {
		b.others = append(b.others, &path{server: panda, method: m})
	}
	options = append(options, "--innodb-use-native-aio=0")
	b.original = &path{method: uncached, server: &server{name: "5.5.9", t: t, start: func() *mysqld.Server { return mysqld.Start(t, mysqld.NewDir(t), options...) }}}
	if withSecond {
		mysqld.Home(t, "mysql-5.7")
		b.second = &path{method: uncached, server: &server{name: "5.7", t: t, start: func() *mysqld.Server {
			return mysqld.StartMySQL57(t, t.TempDir(), append(options, "--secure-file-priv=", "--skip-performance-schema", "--skip-innodb-stats-persistent")...)
		}}}
	}
	return b
}

// A finding is a script whose last statement has another outcome on a path of panda than on a reference.
type finding struct {
	step int // in the application
	difference
	script    []*statement
	suspect   *path
	reference *path
	got, want *outcome
	witness   *path // if not nil, it must agree with the reference
}

// A verdict is the result of one application.
type verdict struct {
	findings []*finding
	judged   int        // statements that ran on all paths and were compared with an original
	failed   int        // of these, the ones that ended with an error
	known    int        // the ones with a known difference
	disputed []*finding // where panda differs from 5.5.9, and so does 5.7
}

var laterFeature = regexp.MustCompile(`JSON|\b(js|fs)[0-9_]|DATETIME\(|NOW\(3`)

// history returns the statements that lead to a step, without those that only read.
func history(script []*statement, step int) []*statement {
	return append(slices.DeleteFunc(slices.Clone(script[:step]), func(s *statement) bool { return s.readOnly }), script[step])
}

// diverged reports whether two runs that differ at a statement cannot be compared any further. A write that fails on
// one side only may leave a difference that no table shows yet.
func diverged(s *statement, a, b *outcome) bool {
	return !s.readOnly && (!sameState(a, b) || a.code != b.code) || a.code == lost || b.code == lost
}

const (
	// chunkSteps are run at once. What follows a divergence in them is wasted.
	chunkSteps = 60
	// dropsMax bounds the replays of an application.
	dropsMax = 6
)

// A trial is the judging of one application.
type trial struct {
	*bench
	verdict
	application
	plainOutcomes []outcome
	reported      map[*statement]bool // by the first execution
}

func (b *bench) judge(app application) verdict {
	t := &trial{bench: b, application: app, reported: map[*statement]bool{}}
	t.script = slices.Clone(t.script)
	t.compareWithOriginal()
	for _, p := range b.others {
		for i, got := range p.run(t.script, 0, *unshrunk) {
			if f := t.differ(i, &got, &t.plainOutcomes[i], p, b.plain); f != nil {
				if t.report(f); diverged(t.script[i], f.got, f.want) {
					break
				}
			}
		}
	}
	t.judged = len(t.script)
	for _, o := range t.plainOutcomes {
		if o.code != 0 {
			t.failed++
		}
	}
	return t.verdict
}

// differ returns nil if two outcomes of a step agree.
func (t *trial) differ(step int, got, want *outcome, suspect, reference *path) *finding {
	d := compare(t.script[step], got, want)
	if d == "" {
		return nil
	}
	return &finding{step: t.script[step].step, difference: d, script: history(t.script, step), suspect: suspect, reference: reference, got: got, want: want}
}

func (t *trial) report(f *finding) {
	last := f.script[len(f.script)-1]
	if first := cmp.Or(last.repeats, last); !t.reported[first] {
		t.findings, t.reported[first] = append(t.findings, f), true
	}
}

// compareWithOriginal runs the script on panda and on its judge. It removes each statement after which their states
// differ, and goes on without it.
func (t *trial) compareWithOriginal() {
	judge := t.original
	if t.later {
		judge = t.second
	}
	for drops := 0; len(t.plainOutcomes) < len(t.script); {
		from := len(t.plainOutcomes)
		chunk := t.script[:min(from+chunkSteps, len(t.script))]
		want := judge.run(chunk, from, *unshrunk)
		for i, got := range t.plain.run(chunk, from, *unshrunk) {
			s := chunk[from+i]
			f := t.differ(from+i, &got, &want[i], t.plain, judge)
			switch {
			case f == nil:
			case knownDifference(f) != "":
				t.known++
			case t.confirm(f):
				t.report(f)
			default:
				t.disputed = append(t.disputed, f)
			}
			if f == nil || !diverged(s, &got, &want[i]) {
				if t.plainOutcomes = append(t.plainOutcomes, got); slices.ContainsFunc(got.state, func(r reply) bool { return r.rows > t.rowsMax }) {
					t.script = t.script[:len(t.plainOutcomes)]
					return
				}
				continue
			}
			first := cmp.Or(s.repeats, s)
			rest := slices.DeleteFunc(t.script[from+i+1:], func(later *statement) bool { return later.repeats == first })
			if drops++; drops > dropsMax || s.essential() {
				rest = nil
			}
			t.script = append(t.script[:from+i], rest...)
			break
		}
	}
}

// essential reports whether the generator relies on the statement's effect.
func (s *statement) essential() bool {
	return hasPrefix(s.String(), "CREATE TABLE t", "CREATE TEMPORARY TABLE t", "DROP TEMPORARY TABLE t", "SET NAMES", "SET sql_safe", "ALTER TABLE t")
}

// confirm reports whether the judge's outcome counts. MySQL 5.7 judges only the features that 5.5.9 lacks, and
// otherwise has to agree with 5.5.9.
func (t *trial) confirm(f *finding) bool {
	last := f.script[len(f.script)-1]
	switch {
	case f.want.code == lost:
		return false
	case t.later:
		return laterFeature.MatchString(last.String())
	case t.second == nil:
		return true
	}
	f.witness = t.second
	return compare(last, f.lastOutcome(t.second, f.script, false), f.want) == ""
}
