package mysqlapps

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A bench holds panda's execution paths and the original servers that they are compared with.
type bench struct {
	plain    *path   // panda, uncached
	others   []*path // panda's other paths
	original *path   // MySQL 5.5.9
	second   *path   // MySQL 5.7; nil if only 5.5.9 judges
	newest   *path   // MySQL 8.0, used only to check whether MySQL has corrected an answer; nil if only 5.5.9 judges
	fork     *path   // MariaDB, used only if 5.5.9 and 5.7 disagree; nil if only 5.5.9 judges
	scratch  map[*server]*path
	mysql8   bool // panda has the 8.4 personality, and both `original` and `second` are MySQL 8.4
}

func newBench(t *testing.T, withSecond bool) *bench {
	options := []string{"--innodb-flush-log-at-trx-commit=0", "--skip-sync-frm", "--skip-innodb-doublewrite", "--innodb-file-per-table=0"}
	panda := &server{name: "panda", t: t, start: func() *mysqld.Server { return mysqld.StartPanda(t, t.TempDir(), options...) }}
	b := &bench{plain: newPath(panda, uncached), others: []*path{newPath(panda, cached), newPath(panda, prepared), newPath(panda, unoptimized)}}
	options = append(options, "--innodb-use-native-aio=0")
	b.original = newPath(&server{name: "5.5.9", t: t, start: func() *mysqld.Server { return mysqld.Start(t, mysqld.NewDir(t), options...) }}, uncached)
	b.scratch = map[*server]*path{b.original.server: b.original.scratch()}
	if withSecond {
		mysqld.Home(t, "mysql-5.7")
		b.second = newPath(&server{name: "5.7", t: t, start: func() *mysqld.Server {
			return mysqld.StartMySQL57(t, t.TempDir(), append(options, "--secure-file-priv=", "--skip-performance-schema", "--skip-innodb-stats-persistent")...)
		}}, uncached)
		b.scratch[b.second.server] = b.second.scratch()
		mysqld.Home(t, "mysql-8.0")
		b.newest = newPath(&server{name: "8.0", t: t, start: func() *mysqld.Server {
			return mysqld.StartMySQL80(t, t.TempDir(), "--innodb-flush-log-at-trx-commit=0", "--secure-file-priv=", "--skip-performance-schema", "--skip-log-bin",
				"--explicit-defaults-for-timestamp=0")
		}}, uncached)
		mysqld.Home(t, "mariadb")
		b.fork = newPath(&server{name: "MariaDB", t: t, start: func() *mysqld.Server {
			return mysqld.StartMariaDB(t, t.TempDir(), append(options, "--innodb-log-file-size=8M", "--explicit-defaults-for-timestamp=0")...)
		}}, uncached)
	}
	return b
}

// A finding is a script whose last statement has different outcomes on a path of panda and on a reference.
type finding struct {
	step int // in the application
	difference
	script    []*statement
	suspect   *path
	reference *path
	got, want *outcome
	before    map[string]reply // the last result of each query of the state, on the suspect
	restated  []*statement     // the script from a dump, or nil
	witness   *path            // MySQL 5.7, if it was consulted and did not explain the difference
	testimony *outcome         // of the witness
	arbiter   *path            // MariaDB, if it was consulted and did not explain the difference
}

func (f *finding) last() *statement { return f.script[len(f.script)-1] }

// A verdict is the result of one application.
type verdict struct {
	findings  []*finding
	judged    int            // statements that ran on all paths and were compared with an original
	failed    int            // judged statements that ended with an error
	explained map[string]int // counts the differences from an original that are not findings, by reason
	disputed  []*finding     // the differences that only 5.7 can explain
}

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
	// chunkSteps is the number of steps that run in one batch. The steps after a divergence in a batch are wasted.
	chunkSteps = 60
	// dropsMax bounds the replays of an application.
	dropsMax = 6
	// findingsMax ends an application in a search. Further findings usually have the same cause, and each costs replays.
	findingsMax = 3
)

// A trial is the state of judging one application.
type trial struct {
	*bench
	verdict
	application
	plainOutcomes []outcome
	state         map[string]reply    // the last result of each query of the state
	reported      map[*statement]bool // keyed by a statement's first execution
}

func (b *bench) judge(app application) verdict {
	t := &trial{bench: b, application: app, reported: map[*statement]bool{}, state: map[string]reply{}}
	t.explained = map[string]int{}
	t.script = slices.Clone(t.script)
	t.compareWithOriginal()
	for range min(*pathCount-1, len(b.others)) {
		p := b.others[0]
		b.others = append(b.others[1:], p)
		for i, got := range p.run(t.script, 0, false) {
			if f := t.differ(i, &got, &t.plainOutcomes[i], p, b.plain); f != nil {
				if t.report(f); diverged(t.script[i], f.got, f.want) {
					break
				}
			}
		}
	}
	t.judged += len(t.script)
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
	if first := cmp.Or(f.last().repeats, f.last()); !t.reported[first] {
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
		want := judge.run(chunk, from, true)
		for i, got := range t.plain.run(chunk, from, true) {
			s := chunk[from+i]
			f := t.differ(from+i, &got, &want[i], t.plain, judge)
			if f != nil {
				if t.decide(f); t.second != nil && len(t.findings) >= findingsMax {
					t.script = t.script[:len(t.plainOutcomes)]
					return
				}
			}
			if f == nil || !diverged(s, &got, &want[i]) {
				for i, query := range stateQueries(s) {
					t.state[query] = got.state[i]
				}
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
	return hasPrefix(s.String(), "CREATE TABLE t", "CREATE TABLE side (", "CREATE TABLE other (", "CREATE TEMPORARY TABLE t", "DROP TEMPORARY TABLE t", "CREATE DATABASE", "SET NAMES", "SET sql_safe", "ALTER TABLE t")
}

// decide reports a difference from the judge, unless a named rule or MySQL 5.7 explains it.
func (t *trial) decide(f *finding) {
	if t.reported[f.last().repeats] {
		return
	}
	f.before = t.state
	reason := knownDifference(f)
	if reason == "" && t.second != nil && f.got.code != lost {
		if reason = t.askSecond(f); reason != "" {
			t.disputed = append(t.disputed, f)
		}
	}
	if reason == "" && f.want.code == lost && f.got.code != lost && t.second != nil {
		reason = judgeCrashes
		t.disputed = append(t.disputed, f)
	}
	if reason == "" {
		t.report(f)
		return
	}
	if t.explained[reason]++; strings.HasPrefix(reason, "not judged") && !diverged(f.last(), f.got, f.want) {
		t.judged--
	}
}

// The reasons that MySQL 5.7 gives for a difference.
const (
	secondAgrees       = "MySQL 5.7 gives panda's answer"
	optimizerErrs      = "MySQL gives panda's answer once its optimizations are off"
	laterCorrected     = "MySQL 8.0 gives panda's answer"
	firstWavers        = "MySQL 5.5.9 gives panda's answer on a dump without indexes"
	routineKeepsState  = "MySQL gives panda's answer once it has compiled its routines again"
	outerJoinLosesRows = "MySQL gives panda's answer once COALESCE stops it from converting an outer join"
	forkAgrees         = "the originals disagree, and MariaDB gives panda's answer"
	eachPartAgrees     = "every table, the variables and the reply each match one of the originals"
	secondRefuses      = "not judged: 5.7 refuses a REPLACE that deletes a row outside its view"
	judgeCrashes       = "not judged: the original crashes"
	undecided          = "not judged: 5.5.9 cannot run the application, and the statement tests no feature of a later version"
)

const replacesHiddenRow = 3059 // an error of MySQL 5.7

// askSecond returns how other servers explain a difference from the judge, or "".
func (t *trial) askSecond(f *finding) string {
	if t.later && !t.mysql8 && !t.testsLaterFeature(f.last()) {
		return undecided
	}
	disputed := false // the originals disagree
	if !t.later {
		if f.witness = t.scratch[t.second.server]; f.isAnswerOf(f.testify(t.second, f.script)) {
			return secondAgrees
		}
		disputed = compare(f.last(), f.want, f.testimony) != ""
	}
	judge := t.scratch[f.reference.server]
	if f.dependsOnCachedRoutine(judge) {
		return routineKeepsState
	}
	if f.losesUnmatchedRows(judge) {
		return outerJoinLosesRows
	}
	dump := restate(judge, f.script)
	if dump == nil || !disputed && compare(f.last(), f.want, f.lastOutcome(judge, dump, false)) != "" {
		return "" // the answer depends on something that a dump lacks, such as an open transaction
	}
	f.restated = dump
	return t.askOnDump(f)
}

// askOnDump is like askSecond, but uses a dump of the judge's data. Earlier writes may have left different data on the
// other server.
func (t *trial) askOnDump(f *finding) string {
	last, second := f.last(), t.scratch[t.second.server]
	if !t.later {
		if f.isAnswerOf(f.testify(second, f.restated)) {
			return secondAgrees
		}
		if partsAgree(last, f.got, f.want, f.testimony) {
			return eachPartAgrees
		}
		if reason := knownDifference(f.against(f.testimony)); reason != "" && f.testimony.code == f.got.code { // an error from that server would say nothing about panda's answer
			return reason
		}
	}
	plain := rewriteTexts(withoutOptimizations(f.restated), wrapNullTolerant)
	if f.isAnswerOf(f.lastOutcome(second, plain, false)) {
		return optimizerErrs
	}
	if t.mysql8 {
		return ""
	}
	if !t.later && f.isAnswerOf(f.lastOutcome(t.scratch[t.original.server], plain, false)) {
		return firstWavers
	}
	if corrected := f.lastOutcome(t.newest, inNewestSyntax(f.restated), false); (corrected.code == 0 || corrected.code == f.want.code) && f.isAnswerOf(corrected) {
		return laterCorrected
	}
	if t.later || compare(last, f.want, f.testimony) == "" {
		return ""
	}
	if f.arbiter = t.fork; f.isAnswerOf(f.lastOutcome(t.fork, f.restated, false)) {
		return forkAgrees
	}
	if f.testimony.code == replacesHiddenRow {
		return secondRefuses
	}
	return ""
}

// dependsOnCachedRoutine reports whether the judge gives panda's answer after its cache of routines is emptied. A cached
// routine can remember a NULL from its previous call. Emptying the cache also commits, so a COMMIT alone must not change
// the judge's answer.
func (f *finding) dependsOnCachedRoutine(judge *path) bool {
	after := func(text string) *outcome {
		return f.lastOutcome(judge, slices.Insert(slices.Clone(f.script), len(f.script)-1, &statement{node: seq(text)}), false)
	}
	return f.says(`\b[pf]\d+\(`) && f.isAnswerOf(after("CREATE PROCEDURE unused() DO 1")) && compare(f.last(), f.want, after("COMMIT")) == ""
}

// losesUnmatchedRows reports whether an original gives panda's answer once it has to keep its outer joins.
func (f *finding) losesUnmatchedRows(p *path) bool {
	return f.mentions(`(LEFT|RIGHT|OUTER) JOIN`) && slices.ContainsFunc(f.script, func(s *statement) bool { return wrapNullTolerant(s.String()) != s.String() }) &&
		f.isAnswerOf(f.lastOutcome(p, rewriteTexts(f.script, wrapNullTolerant), false))
}

func (f *finding) testify(p *path, script []*statement) *outcome {
	f.testimony = f.lastOutcome(p, script, true)
	return f.testimony
}

// isAnswerOf reports whether panda's outcome equals another in all parts.
func (f *finding) isAnswerOf(other *outcome) bool { return compare(f.last(), f.got, other) == "" }

// against returns a copy of the finding with another outcome in place of the reference's.
func (f finding) against(want *outcome) *finding {
	f.want, f.difference = want, compare(f.last(), f.got, want)
	return &f
}

// partsAgree reports whether each part of an outcome equals the same part of a or b. Both a and b must end with the
// same result code as that outcome.
func partsAgree(s *statement, got, a, b *outcome) bool {
	for i := range got.state {
		if d := got.state[i].digest; d != a.state[i].digest && d != b.state[i].digest {
			return false
		}
	}
	replies := func(o *outcome) bool { return compare(s, &outcome{reply: got.reply}, &outcome{reply: o.reply}) == "" }
	return got.code == a.code && got.code == b.code && (replies(a) || replies(b))
}

var laterFeature = regexp.MustCompile(`JSON|\b(js|fs)[0-9_]|DATETIME\(|NOW\(3`)

// testsLaterFeature reports whether a statement uses a feature that 5.5.9 lacks, and runs no stored program with
// effects. Panda runs such programs as 5.5.9 does.
func (t *trial) testsLaterFeature(s *statement) bool {
	return laterFeature.MatchString(s.String()) && s.writes&t.triggered == 0 && !hasPrefix(s.String(), "CALL", "SET @result", "CREATE TRIGGER faulty")
}
