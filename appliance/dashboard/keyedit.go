package dashboard

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

const (
	// editAttemptsMax bounds the attempts at an edit while other clients change other parts of the key.
	editAttemptsMax = 50
	ttlSecondsMax   = 100 * 365 * 86400 // far below the value at which EXPIRE fails
)

var (
	errChanged   = errors.New("the value has changed since it was loaded, so nothing was saved; refresh it and try again")
	errKeyGone   = errors.New("the key has been deleted or replaced since it was loaded")
	errKeyExists = errors.New("a key with this name already exists")
	errDuplicate = errors.New("this field or member already exists")
	errKeyBusy   = errors.New("other clients change this key all the time, so nothing was saved; try again")
	errOtherSlot = errors.New("in this cluster a key cannot move to another hash slot; keep the {hash tag} of its name, or create a new key")
)

// An editRequest is one change of a key. JSON carries names and values in base64.
type editRequest struct {
	DB     int    `json:"db"`
	Key    []byte `json:"key"`
	Type   string `json:"type"`
	Action string `json:"action"` // of a key: create, rename, expire, delete; of its contents: add, prepend, set, remove

	Element []byte   `json:"element"` // a hash's field, a list's index, a member, or the ID of a stream's entry
	Old     []byte   `json:"old"`     // the value or score that the user saw
	Value   []byte   `json:"value"`   // the new value, score or name
	Fields  [][]byte `json:"fields"`  // the names and values of a stream's entry
	TTL     int64    `json:"ttl"`     // in seconds; 0: none
}

// A condition is a command whose reply must be `want`, or the edit is refused.
type condition struct {
	command []string
	want    string
	refusal error
}

// An edit runs its commands in a transaction if its conditions hold. Redis does not roll back, so no command may destroy
// data that an earlier command could have failed to store.
type edit struct {
	conditions []condition
	commands   [][]string
	ifZero     error // what it means if the first command replies 0 or nil; nil: success
}

func editKey(ctx context.Context, c *redisClient, r editRequest) (any, error) {
	e, err := r.plan()
	if err != nil {
		return nil, err
	}
	c.busy.Lock()
	defer c.busy.Unlock()
	if err := c.use(ctx, r.DB); err != nil {
		return nil, err
	}
	replies, err := c.apply(string(r.Key), e)
	if err == nil {
		err = firstError(replies)
	}
	switch {
	case err != nil && strings.HasPrefix(err.Error(), "CROSSSLOT"):
		err = errOtherSlot
	case err == nil && (replies[0].Null || string(replies[0].Text) == "0"):
		err = e.ifZero
	}
	return struct{}{}, err
}

func (r *editRequest) plan() (e edit, err error) {
	if r.TTL < 0 || r.TTL > ttlSecondsMax {
		return e, errors.New("the time to live must be from 1 second to 100 years")
	}
	key := string(r.Key)
	expire := []string{"EXPIRE", key, strconv.FormatInt(r.TTL, 10)}
	switch r.Action {
	case "create":
		if e, err = r.planAdd(); r.TTL > 0 {
			e.commands = append(e.commands, expire)
		}
		e.conditions = []condition{{[]string{"EXISTS", key}, "0", errKeyExists}}
		return e, err
	case "rename":
		return edit{commands: [][]string{{"RENAMENX", key, string(r.Value)}}, ifZero: errKeyExists}, nil
	case "delete":
		return edit{commands: [][]string{{"UNLINK", key}}}, nil
	case "expire":
		if r.TTL == 0 {
			return edit{commands: [][]string{{"PERSIST", key}}}, nil
		}
		return edit{commands: [][]string{expire}, ifZero: errKeyGone}, nil
	case "add", "prepend":
		if r.Type == "list" || r.Type == "stream" {
			return r.planPush(), nil
		}
		if r.Type == "string" {
			return e, r.errUnknown()
		}
		e, err = r.planAdd()
	default:
		e, err = r.planChange()
	}
	e.conditions = append([]condition{{[]string{"TYPE", key}, r.Type, errKeyGone}}, e.conditions...)
	return e, err
}

func (r *editRequest) errUnknown() error {
	return fmt.Errorf("the type %q has no action %q", r.Type, r.Action)
}

// planAdd stores a new element, and creates the key if necessary.
func (r *editRequest) planAdd() (e edit, err error) {
	key, element, value := string(r.Key), string(r.Element), string(r.Value)
	var command []string
	switch r.Type {
	case "string":
		command = []string{"SET", key, value}
	case "hash":
		command = []string{"HSETNX", key, element, value}
	case "list":
		command = []string{"RPUSH", key, value}
	case "set":
		command = []string{"SADD", key, element}
	case "zset":
		value, err = parseScore(value)
		command = []string{"ZADD", key, "NX", value, element}
	case "stream":
		command = r.withFields("XADD", key, "*")
	default:
		err = r.errUnknown()
	}
	return edit{commands: [][]string{command}, ifZero: errDuplicate}, err
}

// planPush adds to a list or a stream. These are often busy, and their commands need no transaction.
func (r *editRequest) planPush() edit {
	command := []string{"RPUSHX", string(r.Key), string(r.Value)}
	if r.Type == "stream" {
		command = r.withFields("XADD", string(r.Key), "NOMKSTREAM", "*")
	} else if r.Action == "prepend" {
		command[0] = "LPUSHX"
	}
	return edit{commands: [][]string{command}, ifZero: errKeyGone}
}

func (r *editRequest) withFields(command ...string) []string {
	for _, f := range r.Fields {
		command = append(command, string(f))
	}
	return command
}

// planChange replaces or removes a value, provided that it still is what the user saw.
func (r *editRequest) planChange() (edit, error) {
	key, element, value := string(r.Key), string(r.Element), string(r.Value)
	unchanged := func(read []string, commands ...[]string) edit {
		return edit{conditions: []condition{{read, string(r.Old), errChanged}}, commands: commands}
	}
	field, index, score := []string{"HGET", key, element}, []string{"LINDEX", key, element}, []string{"ZSCORE", key, element}
	switch r.Type + " " + r.Action {
	case "string set": // one more byte than the user saw shows whether there are more
		return unchanged([]string{"GETRANGE", key, "0", strconv.Itoa(len(r.Old))}, []string{"SET", key, value, "KEEPTTL"}), nil
	case "hash set":
		return unchanged(field, []string{"HSETEX", key, "KEEPTTL", "FIELDS", "1", element, value}), nil
	case "hash remove":
		return unchanged(field, []string{"HDEL", key, element}), nil
	case "list set":
		return unchanged(index, []string{"LSET", key, element, value}), nil
	case "list remove": // no command removes by index
		marker := rand.Text()
		return unchanged(index, []string{"LSET", key, element, marker}, []string{"LREM", key, "1", marker}), nil
	case "zset set":
		value, err := parseScore(value)
		return unchanged(score, []string{"ZADD", key, value, element}), err
	case "zset remove":
		return unchanged(score, []string{"ZREM", key, element}), nil
	case "set remove":
		return edit{commands: [][]string{{"SREM", key, element}}, ifZero: errChanged}, nil
	case "stream remove":
		return edit{commands: [][]string{{"XDEL", key, element}}, ifZero: errChanged}, nil
	}
	return edit{}, r.errUnknown()
}

func parseScore(text string) (string, error) {
	score, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || math.IsNaN(score) {
		return "", errors.New("the score must be a number")
	}
	return strconv.FormatFloat(score, 'g', -1, 64), nil
}

// apply runs an edit, and returns the replies of its commands.
func (c *redisClient) apply(key string, e edit) ([]resp.Value, error) {
	if len(e.conditions) == 0 {
		return c.pipeline(e.commands...)
	}
	for range editAttemptsMax {
		replies, err := c.attempt(key, e)
		if err != nil && c.open != nil {
			c.disconnect() // ends the WATCH and the MULTI, even if the account may not run UNWATCH or DISCARD
		}
		if err != nil || len(replies) > 0 {
			return replies, err
		}
	}
	return nil, errKeyBusy
}

// attempt returns no replies if another client has changed the key meanwhile.
func (c *redisClient) attempt(key string, e edit) ([]resp.Value, error) {
	// The commands are sent only after MULTI has succeeded, because they would otherwise run unconditionally.
	opening := [][]string{{"WATCH", key}}
	for _, condition := range e.conditions {
		opening = append(opening, condition.command)
	}
	replies, err := c.pipeline(append(opening, []string{"MULTI"})...)
	if err != nil {
		return nil, err
	}
	for i, condition := range e.conditions {
		if reply := replies[1+i]; reply.Kind == '-' {
			break
		} else if reply.Null || string(reply.Text) != condition.want {
			return nil, condition.refusal
		}
	}
	if err := firstError(replies); err != nil {
		return nil, err
	}
	if replies, err = c.pipeline(append(e.commands, []string{"EXEC"})...); err != nil {
		return nil, err
	}
	return replies[len(replies)-1].Values, firstError(replies)
}
