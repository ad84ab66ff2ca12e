package archtest

import (
	"fmt"
	"slices"
	"strings"
)

// A Policy lists what each package may import. It is parsed from the concatenated files in imports/.
type Policy struct {
	order []string
	rules map[string]rule
	light []string // third-party modules that several packages may import
}

// A rule is one package's line in the policy.
type rule struct {
	local []string // packages of this module, which must be on earlier lines
	third []string // third-party modules
	tests []string // additional imports for its tests, local or third-party
}

// alwaysForTests lists the packages that any test may import.
var alwaysForTests = []string{"internal/alloctest", "internal/invariant", "internal/ports", "internal/testenv"}

// ParsePolicy parses a policy. The findings are errors in the text itself: a dependency that is not on an earlier line,
// or a package with two lines.
func ParsePolicy(text string) (p *Policy, findings []string) {
	p = &Policy{rules: map[string]rule{}}
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		name, rest, ok := strings.Cut(line, ":")
		if !ok {
			continue
		}
		name = strings.TrimSpace(name)
		columns := strings.SplitN(rest+"||", "|", 4)
		if name == "light" {
			p.light = append(p.light, strings.Fields(columns[1])...)
			continue
		}
		r := rule{strings.Fields(columns[0]), strings.Fields(columns[1]), strings.Fields(columns[2])}
		for _, dep := range r.local {
			if _, above := p.rules[dep]; !above {
				findings = append(findings, fmt.Sprintf("imports: line %d: %s names %s, which is not above it", i+1, name, dep))
			}
		}
		if _, twice := p.rules[name]; twice {
			findings = append(findings, fmt.Sprintf("imports: line %d: %s has a line already", i+1, name))
		}
		p.rules[name] = r
		p.order = append(p.order, name)
	}
	return p, findings
}

// Imports finds imports that the policy does not name, packages without a
// line, and lines without a package.
func (t *Tree) Imports(p *Policy) (findings []string) {
	names, _ := t.packages()
	for _, name := range names {
		if _, ok := p.rules[name]; !ok {
			findings = append(findings, fmt.Sprintf("package %s has no line in imports/", name))
		}
	}
	for _, name := range p.order {
		if !slices.Contains(names, name) {
			findings = append(findings, fmt.Sprintf("imports: there is no package %s", name))
		}
	}
	for _, f := range t.files {
		r, ok := p.rules[f.pkg]
		if !ok {
			continue
		}
		for _, imported := range f.imports() {
			if !r.allows(f.pkg, f.test, imported) {
				findings = append(findings, fmt.Sprintf("%s: %s may not import %s", f.name, f.pkg, imported))
			}
		}
	}
	return findings
}

// allows reports whether a file of pkg may import a path.
func (r rule) allows(pkg string, test bool, imported string) bool {
	local, ours := strings.CutPrefix(imported, Module)
	if !ours {
		first, _, _ := strings.Cut(imported, "/")
		return !strings.Contains(first, ".") || // a package of the standard library
			hasModule(r.third, imported) || test && hasModule(r.tests, imported)
	}
	if slices.Contains(r.local, local) {
		return true
	}
	return test && (local == pkg || slices.Contains(r.tests, local) || slices.Contains(alwaysForTests, local))
}

// hasModule reports whether an import path belongs to one of the modules.
func hasModule(modules []string, imported string) bool {
	return slices.ContainsFunc(modules, func(m string) bool {
		return imported == m || strings.HasPrefix(imported, m+"/")
	})
}

// OneImporter reports each third-party module that is listed for more than one package but is not declared light.
func (p *Policy) OneImporter() (findings []string) {
	owner := map[string]string{}
	for _, name := range p.order {
		for _, module := range p.rules[name].third {
			if first, taken := owner[module]; taken && !slices.Contains(p.light, module) {
				findings = append(findings, fmt.Sprintf("imports: %s is given to both %s and %s", module, first, name))
			}
			owner[module] = name
		}
	}
	return findings
}
