package mysqlcluster

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestWordPressWhileLeadersDie(t *testing.T) {
	testenv.LongOnly(t)
	t.Setenv("WORDPRESS", mysqld.Home(t, "wordpress"))
	if err := exec.Command("php", "-r", "new mysqli;").Run(); err != nil {
		t.Skip("not installed: php-cli php-mysql")
	}
	const script = "testdata/wordpress.php"
	port := ports.Free(t)
	testSite(t, port, []string{"php", script}, []string{"php", "-d", "opcache.enable_cli=1", "-S", "127.0.0.1:" + port, script}, "SELECT post_title FROM tenant_site.wp_posts")
}

func TestDjangoWhileLeadersDie(t *testing.T) {
	testenv.LongOnly(t)
	install := []string{filepath.Join(mysqld.Home(t, "mysql-frameworks"), "bin", "python"), "testdata/django_site.py"}
	port := ports.Free(t)
	testSite(t, port, install, append(install, port), "SELECT title FROM tenant_site.django_flatpage")
}

// testSite posts to a web site and reads the site while the leader is killed again and again. Only the request that a
// kill interrupts may fail, and every acknowledged post must stay.
func testSite(t *testing.T, port string, install, serve []string, titles string) {
	c := Start(t, Options{})
	c.Nodes[0].Must("CREATE DATABASE tenant_site CHARACTER SET utf8; GRANT ALL ON tenant_site.* TO site@localhost IDENTIFIED BY 'secret'")
	first := c.Follower()
	t.Setenv("DATABASE", c.Balance("127.0.0.1:0", append([]*Node{first}, c.Others(first)...)...))
	if out, err := exec.Command(install[0], install[1:]...).CombinedOutput(); err != nil || len(out) > 0 {
		t.Fatalf("%s: %v\n%s", install, err, out)
	}
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	server := exec.CommandContext(t.Context(), serve[0], serve[1:]...)
	if server.Stderr = log; server.Start() != nil {
		t.Fatal("cannot start ", serve)
	}
	t.Cleanup(func() { server.Wait() })
	s := &site{url: "http://127.0.0.1:" + port + "/"}
	testenv.Await(t, "the site", func() bool { return s.request("", "") == nil })

	kills := testenv.Scale(2, 10)
	var failures []error
	for range max(kills, 2) {
		leader, killed := c.Leader(0), make(chan struct{})
		time.AfterFunc(time.Second, func() {
			leader.Kill()
			close(killed)
		})
		failed := 0
		for after := 0; after < 3 && failed < 10; Rest(20 * time.Millisecond) {
			select {
			case <-killed:
				after++
			default:
			}
			if err := s.postAndRead(); err != nil {
				failed, failures = failed+1, append(failures, err)
			}
		}
		if <-killed; failed > 1 {
			t.Errorf("%d requests have failed during one failover", failed)
		}
		leader.Start()
		c.AwaitSettled()
	}
	stored := strings.Split(c.Nodes[0].Query("%s", titles), "\n")
	for _, title := range s.posted {
		if !slices.Contains(stored, title) {
			t.Errorf("%s is lost", title)
		}
	}
	t.Logf("%d kills, %d posts, slowest request %v, %d failures: %.600s", max(kills, 2), len(s.posted), s.slowest.Round(time.Millisecond), len(failures), fmt.Sprint(failures))
	if text, _ := os.ReadFile(log.Name()); t.Failed() {
		t.Logf("%s", text[max(0, len(text)-logTailSize):])
	}
}

type site struct {
	url     string
	tried   int
	posted  []string
	slowest time.Duration
}

func (s *site) postAndRead() error {
	s.tried++
	title := fmt.Sprintf("post-%d-end", s.tried)
	if err := s.request(title, title); err != nil {
		return err
	}
	s.posted = append(s.posted, title)
	return s.request("", title)
}

// The helper `request` posts a title, or only reads the page if the title is empty. The page must contain the expected
// text.
func (s *site) request(title, want string) error {
	defer func(start time.Time) { s.slowest = max(s.slowest, time.Since(start)) }(time.Now())
	client := &http.Client{Timeout: Patience, Transport: &http.Transport{DisableKeepAlives: true}}
	var response *http.Response
	var err error
	if title == "" {
		response, err = client.Get(s.url + "?orderby=id")
	} else {
		response, err = client.PostForm(s.url, url.Values{"title": {title}, "status": {"publish"}})
	}
	if err != nil {
		return err
	}
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= 300 || !strings.Contains(string(page), want) {
		return fmt.Errorf("%s, without %q: %.150s", response.Status, want, page)
	}
	return nil
}
