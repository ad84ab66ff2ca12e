package mysqlapps

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// This file recognizes a known difference behind a handler, a second error or a second difference.
// Each check varies a shrunk script.

const (
	twoCauses = "the originals disagree in two independent ways, and panda follows each in one"
	twoErrors = "a statement has two errors; each server detects both, and they report different ones"
)

// anyVariant reports whether a test holds for the script after one replacement of a node by one of its substitutes.
func anyVariant(script []*statement, substitutes func(*node) []*node, holds func([]*statement) bool) (found bool) {
	script = copyScript(script)
	for _, s := range slices.Backward(script) {
		s.walk(func(n *node) bool {
			original := *n
			found = found || slices.ContainsFunc(substitutes(n), func(substitute *node) bool {
				*n, s.rendered = *substitute, ""
				return holds(script)
			})
			*n, s.rendered = original, ""
			return !found
		})
	}
	return found
}

// anySimplification reports whether a test holds for the script without one statement, part or operation.
func (f *finding) anySimplification(holds func([]*statement) bool) bool {
	for i := range len(f.script) - 1 {
		if holds(slices.Delete(slices.Clone(f.script), i, i+1)) {
			return true
		}
	}
	return anyVariant(f.script, func(n *node) []*node {
		if n.optional || n.tag != nil {
			return []*node{{removed: true}}
		}
		return replacements(n)
	}, holds)
}

// hasTwoErrors reports whether both sides fail with the same effects, and each side also reports the other's error in a
// simpler script. Programs that can fail are excluded, because there a wrong result can decide which statement fails.
func (f *finding) hasTwoErrors() bool {
	if f.got.code <= 0 || f.want.code <= 0 || f.got.code == f.want.code || !sameState(f.got, f.want) || f.says(`^(CALL|SET @result) `) || f.earlier(`^CREATE TRIGGER`) {
		return false
	}
	return f.sharesError(f.suspect, f.got, f.reference) && f.sharesError(f.reference, f.want, f.suspect)
}

// sharesError reports whether one simplification preserves a path's error message, and gives the other path that error too.
func (f *finding) sharesError(p *path, failure *outcome, other *path) bool {
	return f.anySimplification(func(script []*statement) bool {
		own := f.lastOutcome(p, script, true)
		return slices.Equal(own.text, failure.text) && f.lastOutcome(other, script, false).code == own.code
	})
}

// hasTwoCauses reports whether the script meets two disagreements of the originals, in which panda takes different
// sides. For each original, one simplification must make it agree with panda, while the other original keeps its
// outcome. One of the two simplifications must also preserve panda's outcome, so that an original confirms all of it.
func (f *finding) hasTwoCauses() bool {
	same := func(a, b *outcome) bool { return compare(f.last(), a, b) == "" }
	isolates := func(agreeing, other *path, kept *outcome, confirms bool) bool {
		return f.anySimplification(func(script []*statement) bool {
			got := f.lastOutcome(f.suspect, script, false)
			return (!confirms || same(got, f.got)) && !same(got, kept) &&
				same(got, f.lastOutcome(agreeing, script, false)) && same(kept, f.lastOutcome(other, script, false))
		})
	}
	first := func(confirms bool) bool { return isolates(f.reference, f.witness, f.testimony, confirms) }
	second := func(confirms bool) bool { return isolates(f.witness, f.reference, f.want, confirms) }
	return f.witness != nil && !same(f.want, f.testimony) &&
		(f.testimony.code == f.got.code && first(true) && second(false) || f.want.code == f.got.code && second(true) && first(false))
}

var handlerDeclaration = regexp.MustCompile(`^DECLARE \w+ HANDLER `)

// withoutHandlers returns the finding for a script that keeps only the handlers which end cursor loops.
func (f finding) withoutHandlers() *finding {
	f.script = copyScript(f.script)
	for _, s := range f.script {
		s.rendered = ""
		s.walk(func(n *node) bool {
			n.removed = n.optional && handlerDeclaration.MatchString(n.String())
			return true
		})
	}
	f.got = f.lastOutcome(f.suspect, f.script, true)
	return f.against(f.lastOutcome(f.reference, f.script, true))
}

var sqlState = regexp.MustCompile(`ERROR \d+ \((\w{5})\)`)

// handledRefusal returns the reason for an error of the original that a handler has hidden, or "". That error must be
// the only cause: panda has to give the original's outcome once a SIGNAL of the error replaces one simple
// statement, and that must be the statement which the original refuses.
func (f *finding) handledRefusal() string {
	if !f.earlier(` HANDLER FOR `) {
		return ""
	}
	bare := f.withoutHandlers()
	if bare.want.code <= 0 || bare.want.code == bare.got.code {
		return ""
	}
	reason := firstReason(slices.Concat(rules, shrunkRules), bare)
	state := sqlState.FindStringSubmatch(strings.Join(bare.want.text, "\n"))[1]
	raise := fmt.Sprintf("SIGNAL SQLSTATE '%s' SET MYSQL_ERRNO = %d; ", state, bare.want.code)
	signal := func(n *node) []*node {
		if !n.optional || !strings.HasSuffix(n.String(), "; ") || strings.Count(n.String(), "; ") > 1 {
			return nil
		}
		return []*node{{text: raise}}
	}
	agrees := func(script []*statement) bool {
		if compare(f.last(), f.lastOutcome(f.suspect, script, false), f.want) != "" {
			return false
		}
		variant := *f
		variant.script = script
		skipped := rewriteTexts(variant.withoutHandlers().script, func(text string) string { return strings.Replace(text, raise, "DO 0; ", 1) })
		want := f.lastOutcome(f.reference, skipped, false)
		return want.code != bare.want.code && compare(f.last(), f.lastOutcome(f.suspect, skipped, false), want) == ""
	}
	if reason == "" || !anyVariant(f.script, signal, agrees) {
		return ""
	}
	return reason
}
