package archtest

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// repository returns the tree that all rules check. It is parsed once.
var repository = sync.OnceValues(func() (*Tree, error) { return Load(os.DirFS("../..")) })

func loadRepository(t *testing.T) *Tree {
	t.Helper()
	tree, err := repository()
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

// policyText concatenates the files of imports/, sorted by name.
func policyText(t *testing.T) string {
	t.Helper()
	names, err := filepath.Glob("imports/*.txt") // sorted
	if err != nil || len(names) == 0 {
		t.Fatalf("no policy in imports/: %v", err)
	}
	var all strings.Builder
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(text)
	}
	return all.String()
}

func loadPolicy(t *testing.T) *Policy {
	t.Helper()
	policy, findings := ParsePolicy(policyText(t))
	report(t, findings)
	return policy
}

func report(t *testing.T, findings []string) {
	t.Helper()
	for _, f := range findings {
		t.Error(f)
	}
}

func TestImports(t *testing.T)       { report(t, loadRepository(t).Imports(loadPolicy(t))) }
func TestOneImporter(t *testing.T)   { report(t, loadPolicy(t).OneImporter()) }
func TestPackageDocs(t *testing.T)   { report(t, loadRepository(t).PackageDocs()) }
func TestFileLengths(t *testing.T)   { report(t, loadRepository(t).FileLengths()) }
func TestUnsafe(t *testing.T)        { report(t, loadRepository(t).Unsafe()) }
func TestSleepingTests(t *testing.T) { report(t, loadRepository(t).SleepingTests()) }
func TestPackageNames(t *testing.T)  { report(t, loadRepository(t).PackageNames()) }
func TestTopLevel(t *testing.T)      { report(t, loadRepository(t).TopLevel()) }
func TestBuildTags(t *testing.T)     { report(t, loadRepository(t).BuildTags()) }

func TestNames(t *testing.T) {
	text, err := os.ReadFile("../../ARCHITECTURE.md")
	if len(text) > 20_000 {
		t.Errorf("ARCHITECTURE.md has %d bytes, more than 20,000; move details to a package comment", len(text))
	}
	if err != nil {
		t.Fatal(err)
	}
	report(t, loadRepository(t).Names(string(text)))
}

func TestUnnamedInterfaces(t *testing.T) { report(t, loadRepository(t).UnnamedInterfaces()) }

func TestSessionStaysSmall(t *testing.T) {
	report(t, loadRepository(t).MethodCount("disk/sql", "Session", 230))
}
