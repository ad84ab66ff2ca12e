package archtest

import (
	"fmt"
	"go/ast"
	"go/token"
	"slices"
	"strings"
)

// PersonalityComparisons finds code that tests for a particular MySQL release instead of calling a predicate of package
// personality.
func (t *Tree) PersonalityComparisons() (findings []string) {
	for _, f := range t.files {
		if f.test || f.pkg == "disk/personality" {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			var compared []ast.Expr
			switch n := n.(type) {
			case *ast.BinaryExpr:
				if n.Op.Precedence() == token.EQL.Precedence() {
					compared = []ast.Expr{n.X, n.Y}
				}
			case *ast.CaseClause:
				compared = n.List
			}
			if slices.ContainsFunc(compared, namesRelease) {
				findings = append(findings, fmt.Sprintf("%s: a comparison with a MySQL release; add a predicate to disk/personality", t.at(n)))
			}
			return true
		})
	}
	return findings
}

// namesRelease reports whether an expression is a personality constant or a call of VersionID.
func namesRelease(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.CallExpr:
		method, ok := e.Fun.(*ast.SelectorExpr)
		return ok && method.Sel.Name == "VersionID"
	case *ast.SelectorExpr:
		pkg, ok := e.X.(*ast.Ident)
		return ok && pkg.Name == "personality" && strings.HasPrefix(e.Sel.Name, "MySQL")
	}
	return false
}
