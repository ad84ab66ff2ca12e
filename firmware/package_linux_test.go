package firmware

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// debian is a clean Debian 12, which install-peers.sh makes.
const debian = "../.cache/peers/debian-12.tar"

// build runs a target of the Makefile for one architecture in a copy of the tree. The boot image is compressed quickly.
func build(t *testing.T, tree, target, arch string, environment ...string) {
	t.Helper()
	needs(t, "sha256sum", "gzip")
	environment = append(environment, "SOURCE_DATE_EPOCH=1700000000", "ZSTD_CLEVEL=3")
	run(t, tree, environment, "make", target, "PROFILE=off", "ARCHITECTURES="+arch)
}

// only returns the one file that matches a pattern.
func only(t *testing.T, folder, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, pattern))
	if err != nil || len(files) != 1 {
		t.Fatalf("%s matches %v: %v", pattern, files, err)
	}
	return files[0]
}

// earlierPackages builds the packages of an earlier release candidate, whose panda.toml differs, and returns their folder.
func earlierPackages(t *testing.T) string {
	t.Helper()
	tree := clone(t)
	run(t, tree, nil, "sed", "-i", "-E", `s/^(const release = "[0-9.]+).*/\1-rc0"/`, "appliance/cli/version.go")
	run(t, tree, nil, "sed", "-i", `$a echo '# earlier' >>"$to/share/doc/panda/panda.toml"`, "firmware/install.sh")
	build(t, tree, "package", runtime.GOARCH)
	return filepath.Join(tree, "bin/packages")
}

// TestPackages installs each kind of package for this machine's architecture, and uses it outside the tree.
func TestPackages(t *testing.T) {
	testenv.LongOnly(t)
	tree := clone(t)
	build(t, tree, "package", runtime.GOARCH)
	made, earlier := filepath.Join(tree, "bin/packages"), earlierPackages(t)

	t.Run("Archive", func(t *testing.T) {
		prefix := t.TempDir()
		run(t, prefix, nil, "tar", "--strip-components=1", "-xzf", only(t, made, "*.tar.gz"))
		panda := filepath.Join(prefix, "bin/panda")
		if help := run(t, "/", nil, panda, "--help"); !strings.Contains(help, "\nManual: "+prefix+"/share/doc/panda/docs/README.md\n") {
			t.Errorf("the help does not name the unpacked manual:\n%s", help)
		}
		run(t, prefix, nil, "grep", "-x", "ExecStart=/usr/local/bin/panda serve", "lib/systemd/system/panda.service")
		serves(t, panda)
	})
	for format, manager := range map[string]string{"deb": "dpkg", "rpm": "rpm"} {
		t.Run(format, func(t *testing.T) {
			needs(t, manager)
			sealed(t, "lifecycle.sh", unpackDebian(t), only(t, earlier, "*."+format), only(t, made, "*."+format))
		})
	}
	t.Run("Debian", func(t *testing.T) { testDebian(t, only(t, made, "*.deb")) })
}

// TestOtherArchitecture runs the binary of the other architecture's packages under qemu-user.
func TestOtherArchitecture(t *testing.T) {
	testenv.LongOnly(t)
	arch, machine := "arm64", "aarch64"
	if runtime.GOARCH == arch {
		arch, machine = "amd64", "x86_64"
	}
	qemu := "qemu-" + machine + "-static"
	needs(t, qemu, "dpkg-deb", "rpm")
	tree, root := clone(t), t.TempDir()
	build(t, tree, "package", arch)
	made := filepath.Join(tree, "bin/packages")
	deb, rpm := only(t, made, "*_"+arch+".deb"), only(t, made, "*."+machine+".rpm")
	run(t, root, nil, "dpkg-deb", "-x", deb, ".")
	sum, _, _ := strings.Cut(run(t, root, nil, "sha256sum", "usr/bin/panda"), " ")
	if got := run(t, root, nil, "dpkg-deb", "-f", deb, "Architecture"); got != arch+"\n" {
		t.Errorf("the .deb is for %s", got)
	}
	if got := run(t, root, nil, "rpm", "--dbpath", t.TempDir(), "-qp", "--qf", "[%{=ARCH} %{FILEDIGESTS}\n]", rpm); !strings.Contains(got, machine+" "+sum) {
		t.Errorf("the .rpm is not for %s, or lacks the binary of the .deb:\n%s", machine, got)
	}
	serves(t, qemu, filepath.Join(root, "usr/bin/panda"))
}

// TestDist checks that a release is complete, and that its bytes depend on neither the directory nor the modes of the source files.
func TestDist(t *testing.T) {
	testenv.LongOnly(t)
	if runtime.GOARCH != "amd64" {
		t.Skip("skipped: the boot image is built only on amd64")
	}
	needs(t, "apt-get", "objcopy", "depmod", "zstd", "xz", "mkfs.vfat", "mcopy", "sfdisk")
	kernel, err := filepath.Abs("../.cache/image") // downloaded once
	if err = errors.Join(err, os.MkdirAll(kernel, 0o755)); err != nil {
		t.Fatal(err)
	}
	key := "IMAGE_KEY=" + filepath.Join(t.TempDir(), "key")
	var sums [2]string
	for i, mode := range []string{"go=rX", "go="} {
		tree := clone(t)
		run(t, tree, nil, "sh", "-ec", `chmod -R "$0" .; mkdir .cache; ln -s "$1" .cache/image`, mode, kernel)
		build(t, tree, "dist", "amd64", key)
		made := filepath.Join(tree, "bin/dist")
		run(t, made, nil, "sha256sum", "--check", "--strict", "SHA256SUMS")
		sums[i] = run(t, made, nil, "sh", "-c", "sha256sum *")
		if listed := run(t, made, nil, "cat", "SHA256SUMS"); strings.Count(listed, "\n")+1 != strings.Count(sums[i], "\n") {
			t.Errorf("SHA256SUMS has\n%sbut the folder has\n%s", listed, sums[i])
		}
	}
	if sums[0] != sums[1] {
		t.Errorf("first\n%sthen\n%s", sums[0], sums[1])
	}
	for _, ending := range []string{`_amd64\.deb`, `\.x86_64\.rpm`, `-amd64\.tar\.gz`, `-oci\.tar`, `\.img`, `\.efi`, `\.update`} {
		if !regexp.MustCompile(ending + "\n").MatchString(sums[0]) {
			t.Errorf("no file ends in %s:\n%s", ending, sums[0])
		}
	}
}

// unpackDebian returns the root of a clean Debian 12.
func unpackDebian(t *testing.T) string {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("skipped: chroot needs root")
	}
	if _, err := os.Stat(debian); err != nil {
		t.Skip("skipped: there is no clean Debian 12: firmware/install-peers.sh makes it")
	}
	root := t.TempDir()
	run(t, ".", nil, "tar", "-C", root, "-xpf", debian)
	return root
}

// testDebian checks that the .deb admits only the system's root as MySQL's root, that the manual's commands for backups
// and restores work as they are printed, and that a purge leaves only the data and the user who owns it.
func testDebian(t *testing.T, deb string) {
	root := unpackDebian(t)
	before := debianState(t, root)
	printed := sealed(t, "debian.sh", root, deb)
	if !strings.Contains(printed, "\nthe client has: kept by panda\n") {
		t.Errorf("no client was served: %s", printed)
	}
	after := debianState(t, root)
	for _, line := range after {
		if !slices.Contains(before, line) {
			t.Errorf("after a purge there is still %s", line)
		}
	}
	if len(after) < len(before) {
		t.Errorf("%d files and users before, %d after", len(before), len(after))
	}
}

// debianState lists the users, groups and files of a root file system, except dpkg's own records.
func debianState(t *testing.T, root string) []string {
	t.Helper()
	return strings.Split(run(t, root, nil, "sh", "-c", `
		find . -xdev ! -path './var/lib/dpkg/*' ! -path './var/log/*' ! -name '*-' | sort
		cat etc/passwd etc/group etc/shadow etc/gshadow`), "\n")
}
