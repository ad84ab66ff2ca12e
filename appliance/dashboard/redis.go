package dashboard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

const (
	redisTimeout = 10 * time.Second
	commandsMax  = 2000 // commands per request: one for each key on a page of SCAN results
)

// modalCommands change the state of the connection. The key browser and the command line share that connection.
var modalCommands = []string{"auth", "hello", "reset", "quit", "select", "multi", "monitor", "subscribe", "psubscribe", "ssubscribe",
	"unsubscribe", "punsubscribe", "sunsubscribe", "sync", "psync", "replconf", "client reply"}

// A redisClient is a session's connection to the Redis server.
type redisClient struct {
	who credentials
	link
	open net.Conn // nil: not logged in
	db   int

	isOrdinary bool // the account is known not to be an administrator
}

func (c *redisClient) connect(ctx context.Context) (account string, err error) {
	if c.open, err = c.link.open(ctx); err != nil {
		return "", &loginError{err}
	}
	c.db, account = 0, cmp.Or(c.who.User, "default")
	login := []string{"AUTH", account, c.who.Password}
	if c.who.User == "" && c.who.Password == "" { // skip AUTH, which would count as a failed login if a password is required
		login = []string{"PING"}
	}
	replies, err := c.exchange(resp.AppendRequest(nil, login...), 1)
	if err == nil && replies[0].Kind == '-' && !strings.HasPrefix(string(replies[0].Text), "NOPERM") {
		c.disconnect()
		err = errors.New(string(replies[0].Text))
	}
	if err != nil {
		return "", &loginError{err}
	}
	return account, nil
}

func (c *redisClient) disconnect() {
	c.open.Close()
	c.open = nil
}

var (
	errReplyTooLarge = errors.New("the reply is larger than 8 MiB; use redis-cli")
	errRedisTimeout  = errors.New("there was no reply within 10 s; the command may still have run")
)

// exchange sends requests and reads their replies. After an error the connection is closed.
func (c *redisClient) exchange(requests []byte, count int) (replies []resp.Value, err error) {
	if err = c.open.SetDeadline(time.Now().Add(redisTimeout)); err == nil {
		_, err = c.open.Write(requests)
	}
	var in []byte
	for parsed := 0; err == nil && len(replies) < count; {
		var reply resp.Value
		var n int
		switch reply, n, err = resp.ParseValue(in[parsed:]); {
		case len(in) > replyMax:
			err = errReplyTooLarge
		case n > 0:
			replies, parsed = append(replies, reply), parsed+n
		case err == nil:
			in = slices.Grow(in, max(len(in), 16<<10))
			n, err = c.open.Read(in[len(in):cap(in)])
			in = in[:len(in)+n]
		}
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = errRedisTimeout
	}
	if err != nil {
		c.disconnect()
	}
	return replies, err
}

// A redisRequest is a pipeline. JSON carries the arguments in base64, since they may be any bytes.
type redisRequest struct {
	DB       int        `json:"db"`
	Commands [][][]byte `json:"commands"`
}

func (r *redisRequest) encode() (requests []byte, err error) {
	if len(r.Commands) > commandsMax {
		return nil, fmt.Errorf("a request may have at most %d commands", commandsMax)
	}
	for _, command := range r.Commands {
		args := make([]string, len(command))
		for i, arg := range command {
			args[i] = string(arg)
		}
		if len(args) == 0 {
			return nil, errors.New("a command is empty")
		}
		for words := range min(len(args), 2) {
			if name := strings.Join(args[:words+1], " "); slices.Contains(modalCommands, strings.ToLower(name)) {
				return nil, fmt.Errorf("%s changes the state of the connection; use redis-cli for it", strings.ToUpper(name))
			}
		}
		requests = resp.AppendRequest(requests, args...)
	}
	return requests, nil
}

func runRedis(ctx context.Context, c *redisClient, r redisRequest) (any, error) {
	requests, err := r.encode()
	if err != nil {
		return nil, err
	}
	c.busy.Lock()
	defer c.busy.Unlock()
	if err := c.use(ctx, r.DB); err != nil {
		return nil, err
	}
	replies, err := c.exchange(requests, len(r.Commands))
	return map[string]any{"replies": redisJSON(resp.Value{Kind: '*', Values: replies})}, err
}

// use logs in again if the connection was lost, and selects a database. The caller holds c.busy.
func (c *redisClient) use(ctx context.Context, db int) error {
	if c.open == nil {
		if _, err := c.connect(ctx); err != nil {
			return err
		}
	}
	if db != c.db {
		if _, err := c.call("SELECT", strconv.Itoa(db)); err != nil {
			return err
		}
		c.db = db
	}
	return nil
}

// pipeline runs commands. Its error concerns the connection, not a reply.
func (c *redisClient) pipeline(commands ...[]string) ([]resp.Value, error) {
	var requests []byte
	for _, command := range commands {
		requests = resp.AppendRequest(requests, command...)
	}
	return c.exchange(requests, len(commands))
}

// call runs one command, and returns an error reply as an error.
func (c *redisClient) call(command ...string) (resp.Value, error) {
	replies, err := c.pipeline(command)
	if err != nil {
		return resp.Value{}, err
	}
	return replies[0], firstError(replies)
}

func firstError(replies []resp.Value) error {
	for _, reply := range replies {
		if reply.Kind == '-' {
			return errors.New(string(reply.Text))
		}
	}
	return nil
}

// redisJSON converts a reply: a bulk string becomes base64, an array stays an array, and anything else becomes an
// object that names its kind.
func redisJSON(v resp.Value) any {
	switch {
	case v.Null:
		return nil
	case v.Kind == '*':
		list := make([]any, len(v.Values))
		for i := range list {
			list[i] = redisJSON(v.Values[i])
		}
		return list
	case v.Kind == '-':
		return map[string]string{"error": string(v.Text)}
	case v.Kind == '+':
		return map[string]string{"status": string(v.Text)}
	case v.Kind == ':':
		return map[string]string{"integer": string(v.Text)}
	}
	return v.Text
}
