package sqlcluster

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// linkedLayout creates the data directory `data`, whose database `shop` is a link to the folder `other`.
func linkedLayout(t *testing.T) {
	t.Chdir(t.TempDir())
	err := errors.Join(os.Mkdir("data", 0o700), os.Mkdir("other", 0o700), os.Symlink("../other", "data/shop"), os.WriteFile("other/t.ibd", nil, 0o600))
	if err != nil {
		t.Fatal(err)
	}
}

// The node stops serving its own tables before it copies them, so the check must refuse what the copy cannot complete.
func TestRoomCheckFollowsLinks(t *testing.T) {
	refuses := func(replicas, want string) {
		t.Helper()
		if err := checkRoom("data", replicas); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, have %v", want, err)
		}
	}
	linkedLayout(t)
	refuses("other/replicas", "is inside")
	if err := os.Symlink("absent", "data/unmounted"); err != nil {
		t.Fatal(err)
	}
	refuses("replicas", "unmounted")
	var space syscall.Statfs_t
	if err := errors.Join(os.Remove("data/unmounted"), syscall.Statfs(".", &space)); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate("other/t.ibd", int64(space.Blocks)*int64(space.Bsize)); err != nil {
		t.Skip("the file system has no sparse files of that size:", err)
	}
	refuses("replicas", "MB free")
}

func TestCopyLeavesOutWhatIsNoData(t *testing.T) {
	linkedLayout(t)
	err := errors.Join(os.Symlink("absent", "data/mysql.sock"), os.Mkdir("data/.snapshot", 0o700), os.Mkdir("other/lost+found", 0o700),
		copyTree(t.Context(), "data", "copy"))
	top, _ := filepath.Glob("copy/*")
	below, _ := filepath.Glob("copy/*/*")
	if have := append(top, below...); err != nil || !slices.Equal(have, []string{"copy/shop", "copy/shop/t.ibd"}) {
		t.Errorf("the copy has %q: %v", have, err)
	}
}
