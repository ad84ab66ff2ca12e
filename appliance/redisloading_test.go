package appliance

import (
	"context"
	"log/slog"
	"os"
	"testing"

	"github.com/pandabeardb/panda/appliance/config"
)

// TestClientsGetLoadingError checks that a client that connects during loading gets -LOADING, and is served afterwards.
func TestClientsGetLoadingError(t *testing.T) {
	dir, err := os.MkdirTemp("", "panda") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	t.Chdir(dir)
	c, exit := config.RedisServer([]string{"--port", "0", "--unixsocket", "s", "--maxmemory", "64mb", "--save", ""}, nil)
	if exit != nil {
		t.Fatal(exit.Stderr)
	}
	n, err := New(context.Background(), c, slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	end := n.redis.answerLoading()
	if got := askRedis(t, dir, "ping"); got != "-LOADING Redis is loading the dataset in memory" {
		t.Errorf("%q", got)
	}
	end()
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	if got := askRedis(t, dir, "ping"); got != "+PONG" {
		t.Errorf("%q", got)
	}
	if err := n.Stop(context.Background()); err != nil {
		t.Error(err)
	}
}
