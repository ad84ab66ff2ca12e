package container

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
)

// settings is the "config" object of an OCI image.
type settings struct {
	User, WorkingDir string
	Env, Entrypoint  []string
	Healthcheck      struct{ Test []string }
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func output(t testing.TB, command ...string) []byte {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v: %s", command, err, &stderr)
	}
	return out
}

func untar(t *testing.T, archive []byte) (files map[string][]byte, headers map[string]*tar.Header) {
	files, headers = map[string][]byte{}, map[string]*tar.Header{}
	for r := tar.NewReader(bytes.NewReader(archive)); ; {
		h, err := r.Next()
		if err == io.EOF {
			return files, headers
		}
		check(t, err)
		headers[h.Name] = h
		files[h.Name], err = io.ReadAll(r)
		check(t, err)
	}
}

func TestImageIsAReproducibleLayout(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs GNU tar")
	}
	dir := t.TempDir()
	binaries := map[string][]byte{"amd64": append(make([]byte, 18), 0x3e, 0), "arm64": append(make([]byte, 18), 0xb7, 0)}
	build := func(umask string) []byte {
		command := []string{"sh", "-c", "umask " + umask + `; sh image.sh "$@"`, "sh", dir + "/out"}
		for _, arch := range []string{"amd64", "arm64"} {
			check(t, os.WriteFile(filepath.Join(dir, arch), binaries[arch], 0o600))
			command = append(command, arch+"="+filepath.Join(dir, arch))
		}
		output(t, command...)
		return output(t, "cat", dir+"/out")
	}
	archive := build("022")
	if !bytes.Equal(archive, build("077")) {
		t.Error("two builds differ")
	}
	if exec.Command("sh", "image.sh", dir+"/out", "arm64="+dir+"/amd64").Run() == nil {
		t.Error("a binary of the wrong architecture is accepted")
	}

	type descriptor struct {
		Digest   string
		Size     int
		Platform struct{ Architecture string }
	}
	files, _ := untar(t, archive)
	digest := func(b []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(b)) }
	blob := func(d descriptor) []byte {
		b := files["blobs/sha256/"+d.Digest[len("sha256:"):]]
		if len(b) != d.Size || digest(b) != d.Digest {
			t.Fatalf("no blob matches %v", d)
		}
		return b
	}
	var top, index struct{ Manifests []descriptor }
	check(t, json.Unmarshal(files["index.json"], &top))
	check(t, json.Unmarshal(blob(top.Manifests[0]), &index))
	if len(index.Manifests) != len(binaries) || !json.Valid(files["manifest.json"]) {
		t.Fatalf("the index is %v, and manifest.json %s", index, files["manifest.json"])
	}
	for _, d := range index.Manifests {
		var manifest struct {
			Config descriptor
			Layers []descriptor
		}
		var image struct {
			Config settings
			RootFS struct {
				IDs []string `json:"diff_ids"`
			}
		}
		check(t, json.Unmarshal(blob(d), &manifest))
		check(t, json.Unmarshal(blob(manifest.Config), &image))
		packed, err := gzip.NewReader(bytes.NewReader(blob(manifest.Layers[0])))
		check(t, err)
		layer, err := io.ReadAll(packed)
		check(t, err)
		if c := image.Config; image.RootFS.IDs[0] != digest(layer) || c.User != "11211:11211" || !slices.Equal(c.Entrypoint, []string{"memcached"}) {
			t.Errorf("the configuration is %+v", image)
		}
		root, headers := untar(t, layer)
		if !bytes.Equal(root["usr/local/bin/panda"], binaries[d.Platform.Architecture]) || headers["usr/local/bin/memcached"].Linkname != "panda" {
			t.Errorf("%s: the binary or its link is wrong", d.Platform.Architecture)
		}
		for name, owner := range map[string]int{"var/lib/panda/": 11211, "var/lib/mysql/": 11211, "data/": 11211, "tmp/": 0, "var/tmp/": 0} {
			if h := headers[name]; h == nil || h.Uid != owner || h.Mode != 0o1777 {
				t.Errorf("%s: %+v", name, h)
			}
		}
	}
}
