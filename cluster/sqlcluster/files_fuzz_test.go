package sqlcluster

import (
	"maps"
	"os"
	"path/filepath"
	"testing"
)

// FuzzFiles reads its input as a node's consent, as the description of its disk, and as the name of a replica's folder.
// CheckFiles must agree with the readers, and a disk that opens must keep its identity and record a bootstrap.
func FuzzFiles(f *testing.F) {
	for _, text := range []string{
		`{"cluster":"c","node":1,"known":{},"id":"D","births":{"7":1}}`, `{"cluster":"c","births":null}`, `{"cluster":"c","births":{"x":1}}`,
		`{"known":{"shards":[{"number":1,"ready":true},null]}}`, `null`, `{"id":`, ``, `shard-1-ff`, `shard-01-ff`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if shard, group, ok := parseFolder(string(text)); ok && folderName(shard, group) != string(text) {
			t.Fatalf("%q is read as shard %d, group %x", text, shard, group)
		}
		dir := t.TempDir()
		for _, name := range []string{consentFile, diskFile} {
			if err := os.WriteFile(filepath.Join(dir, name), text, fileMode); err != nil {
				t.Fatal(err)
			}
		}
		var known consent
		unreadable := readJSON(filepath.Join(dir, consentFile), &known)
		if layout, err := ReadLayout(filepath.Join(dir, consentFile)); (err == nil) != (unreadable == nil && known.Known != nil) {
			t.Fatalf("the layout is %+v, %v", layout, err)
		}
		_, refusal := CheckFiles(dir, dir, dir)
		d, err := openDisk(dir)
		if (refusal != nil) != (unreadable != nil || known.Cluster != "" && err != nil) {
			t.Fatalf("the check returns %v, and the readers return %v and %v", refusal, unreadable, err)
		}
		if err != nil {
			return
		}
		if err := d.recordBootstrap(9, 1); err != nil {
			t.Fatal(err)
		}
		if again, err := openDisk(dir); err != nil || d.ID == "" || again.ID != d.ID || !maps.Equal(again.Bootstraps, d.Bootstraps) {
			t.Fatalf("%+v reads back as %+v, %v", d, again, err)
		}
	})
}
