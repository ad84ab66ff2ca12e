package dashboard

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// One request for keys ends at the first of these limits, however many keys there are.
const (
	entriesMax  = 200 // keys and folders; the last SCAN may add up to scanCount more
	scansMax    = 100
	scanTimeMax = time.Second

	scanCount = 1000
)

// A keysRequest asks for the next page of a folder. A folder is a prefix that is empty or ends with a colon.
type keysRequest struct {
	DB      int    `json:"db"`
	Folder  []byte `json:"folder"`
	Pattern []byte `json:"pattern"` // if it is set, the matching keys are listed without folders
	Type    string `json:"type"`    // "": all
	Cursor  string `json:"cursor"`  // "": the first page
}

type keyEntry struct {
	Name []byte `json:"name"`
	Type string `json:"type"` // "" if the account may not read the key
	TTL  int64  `json:"ttl"`  // in seconds; negative: none
}

type folderEntry struct {
	Name []byte `json:"name"`
	Keys int    `json:"keys"` // found by this request; a later page may find more
}

type keysReply struct {
	Folders []folderEntry `json:"folders"`
	Keys    []keyEntry    `json:"keys"`
	Cursor  string        `json:"cursor"` // "": there are no more
}

var globEscaper = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)

// listKeys continues a SCAN, and groups the keys by the part of their names that follows the folder.
func listKeys(ctx context.Context, c *redisClient, r keysRequest) (any, error) {
	c.busy.Lock()
	defer c.busy.Unlock()
	if err := c.use(ctx, r.DB); err != nil {
		return nil, err
	}
	folders, keys := map[string]int{}, map[string]bool{}
	cursor, began := cmp.Or(r.Cursor, "0"), time.Now()
	for scans := range scansMax {
		page, err := c.call(r.scan(cursor, min(entriesMax*(scans+1), scanCount))...)
		if err != nil {
			return nil, err
		} else if len(page.Values) != 2 {
			return nil, errors.New("the reply to SCAN is malformed")
		}
		for _, key := range page.Values[1].Values {
			name := string(key.Text)
			if next, _, nested := strings.Cut(strings.TrimPrefix(name, string(r.Folder)), ":"); nested && len(r.Pattern) == 0 {
				folders[string(r.Folder)+next+":"]++
			} else {
				keys[name] = true
			}
		}
		if cursor = string(page.Values[0].Text); cursor == "0" || len(folders)+len(keys) >= entriesMax || time.Since(began) > scanTimeMax {
			break
		}
	}
	reply, err := keysReply{Folders: []folderEntry{}}, error(nil)
	if cursor != "0" {
		reply.Cursor = cursor
	}
	for _, name := range slices.Sorted(maps.Keys(folders)) {
		reply.Folders = append(reply.Folders, folderEntry{[]byte(name), folders[name]})
	}
	reply.Keys, err = c.describeKeys(slices.Sorted(maps.Keys(keys)))
	return reply, err
}

func (r *keysRequest) scan(cursor string, count int) []string {
	command := []string{"SCAN", cursor, "MATCH", cmp.Or(string(r.Pattern), globEscaper.Replace(string(r.Folder))+"*"), "COUNT", strconv.Itoa(count)}
	if r.Type != "" {
		command = append(command, "TYPE", r.Type)
	}
	return command
}

// describeKeys omits the keys that have been removed since the SCAN.
func (c *redisClient) describeKeys(names []string) ([]keyEntry, error) {
	var commands [][]string
	for _, name := range names {
		commands = append(commands, []string{"TYPE", name}, []string{"TTL", name})
	}
	replies, err := c.pipeline(commands...)
	if err != nil {
		return nil, err
	}
	keys := []keyEntry{}
	for i, name := range names {
		key := keyEntry{Name: []byte(name), TTL: -1}
		if kind := replies[2*i]; kind.Kind == '+' {
			key.Type = string(kind.Text)
		}
		if ttl, err := strconv.ParseInt(string(replies[2*i+1].Text), 10, 64); err == nil {
			key.TTL = ttl
		}
		if key.Type != "none" {
			keys = append(keys, key)
		}
	}
	return keys, nil
}
