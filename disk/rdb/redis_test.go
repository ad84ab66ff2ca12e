package rdb

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// fillRedis creates keys of all types and encodings.
func fillRedis(c *redistest.Client, prefix string) {
	do := func(args ...string) {
		args[1] = prefix + args[1]
		if reply := c.Call(args...); reply[0] == '-' {
			panic(fmt.Sprintf("%.100q: %s", args, reply))
		}
	}
	for i, text := range texts() {
		do("set", fmt.Sprint("string", i), text)
		do("rpush", "list", text)
		do("rpush", fmt.Sprint("list", i%7), text)
		do("hset", "hash", text, fmt.Sprint("v", i))
		do("hset", "hash2", fmt.Sprint("f", i), text)
		do("zadd", "zset", fmt.Sprint(float64(i)/3), text)
		do("sadd", "set", text)
	}
	for i := range 2000 {
		n := fmt.Sprint(i * 7)
		do("rpush", "biglist", n)
		do("hset", "bighash", n, "value "+n)
		do("zadd", "bigzset", n, "member "+n)
		do("sadd", "bigset", "member "+n)
		do("sadd", "ints", n)
		if i < 20 {
			do("zadd", "small zset", fmt.Sprint(float64(i)*1.1-5), "m"+n)
			do("hset", "small hash", "f"+n, n)
			do("sadd", "small ints", fmt.Sprint(i*i*i*i*i*i*i*i))
		}
	}
	do("zadd", "small zset", "inf", "top")
	do("zadd", "small zset", "-inf", "bottom")
	do("set", "expires", "v")
	do("pexpireat", "expires", "2524608000123")
	do("sadd", "expires too", "v")
	do("pexpireat", "expires too", "2524608000123")
	for i := range 350 {
		id := fmt.Sprintf("%d-%d", 1000+i/3, i%3*9)
		switch {
		case i%50 == 49:
			do("xadd", "stream", id, "other", "1", "fields", strings.Repeat("x", i))
		default:
			do("xadd", "stream", id, "name", fmt.Sprint("value", i), "number", fmt.Sprint(i))
		}
	}
	do("xdel", "stream", "1003-9", "1010-0")
	do("xtrim", "stream", "maxlen", "320")
	for _, g := range []string{"g1", "g2"} {
		if reply := c.Call("xgroup", "create", prefix+"stream", g, "1030-9"); reply[0] != '+' {
			panic(string(reply))
		}
		for i := range 3 {
			c.Call("xreadgroup", "group", g, fmt.Sprint("consumer", i), "count", "20", "streams", prefix+"stream", ">")
		}
	}
	c.Call("xack", prefix+"stream", "g1", "1031-0", "1032-9")
	c.Call("xgroup", "create", prefix+"empty stream", "g", "$", "mkstream")
}

func startRedis(t *testing.T, folder string, args ...string) *redistest.Client {
	return redistest.Start(t, append([]string{"--dir", folder, "--enable-debug-command", "yes"}, args...)...).Dial()
}

// details returns the properties that DEBUG DIGEST does not cover.
func details(c *redistest.Client) (out []byte) {
	for _, name := range []string{"stream", "empty stream"} {
		out = append(out, c.Call("xinfo", "stream", name, "full", "count", "0")...)
	}
	for _, name := range []string{"expires", "expires too"} {
		out = append(out, c.Call("pexpiretime", name)...)
	}
	return out
}

// Redis writes a file, panda loads and rewrites it, and Redis loads the same data from the result.
func TestRedisLoadsWhatWeWrite(t *testing.T) {
	for _, form := range []struct {
		name string
		args []string
	}{
		{"compact", nil},
		{"large", []string{"--hash-max-listpack-entries", "0", "--zset-max-listpack-entries", "0", "--set-max-intset-entries", "0", "--rdbcompression", "no"}},
	} {
		t.Run(form.name, func(t *testing.T) {
			from := t.TempDir()
			c := startRedis(t, from, form.args...)
			fillRedis(c, "")
			c.Call("select", "3")
			c.Call("set", "in another database", "x")
			c.Call("select", "0")
			c.Call("function", "load", "#!lua name=mylib\nredis.register_function('f', function() return 1 end)")
			digest, more := c.Call("debug", "digest"), details(c)
			if reply := c.Call("save"); string(reply) != "+OK\r\n" {
				t.Fatalf("%s", reply)
			}
			data, err := os.ReadFile(filepath.Join(from, "dump.rdb"))
			must(t, err)
			r, err := NewReader(bytes.NewReader(data), nil)
			must(t, err)
			k := newKeyspace(t)
			k.load(t, r)
			k.LockEvery(nowMS)
			sum, err := saverOf(k, "").Keyspace.Sum(nowMS, AppendScore70)
			if err != nil {
				t.Fatal(err)
			}
			k.Unlock()
			if got := fmt.Sprintf("+%x\r\n", sum); got != string(digest) {
				t.Errorf("our digest %s, want %s", got, digest)
			}
			to := t.TempDir()
			f, err := os.Create(filepath.Join(to, "dump.rdb"))
			must(t, err)
			w := NewWriter(f)
			for _, code := range r.Functions {
				w.Function(code)
			}
			k.save(t, w)
			must(t, f.Close())
			t.Logf("%d keys: %d bytes, of Redis %d", w.Keys, w.Bytes, len(data))
			c = startRedis(t, to, form.args...)
			for string(c.Call("ping")) != "+PONG\r\n" {
			}
			if got := c.Call("debug", "digest"); !bytes.Equal(got, digest) {
				t.Errorf("digest %s, want %s", got, digest)
			}
			if got := details(c); !bytes.Equal(got, more) {
				t.Errorf("details:\n%q\nwant\n%q", got, more)
			}
			if got := c.Call("fcall", "f", "0"); string(got) != ":1\r\n" {
				t.Errorf("fcall: %q", got)
			}
		})
	}
}

// DUMP payloads from Redis can be restored in panda, and vice versa.
func TestDumpBothWays(t *testing.T) {
	c := startRedis(t, t.TempDir())
	fillRedis(c, "")
	k := newKeyspace(t)
	var dump Dump
	var e Encoder
	names, _, err := resp.ParseValue(c.Call("keys", "*"))
	must(t, err)
	for _, name := range names.Values {
		payload := c.Value("dump", string(name.Text)).Text
		if err := dump.Open(payload); err != nil {
			t.Fatalf("%s: %v", name.Text, err)
		}
		k.Lock(name.Text, nowMS)
		must(t, dump.Restore(k.Space, name.Text, 0))
		must(t, k.End())
		ours := string(e.AppendDump(nil, k.View(name.Text)))
		k.Unlock()
		if reply := c.Call("restore", "copy", "0", ours, "replace"); string(reply) != "+OK\r\n" {
			t.Fatalf("%s: %s", name.Text, reply)
		}
		if v := c.Value("debug", "digest-value", string(name.Text), "copy"); string(v.Values[0].Text) != string(v.Values[1].Text) && !strings.HasPrefix(string(name.Text), "expires") {
			t.Errorf("%s: digest %s, want %s", name.Text, v.Values[1].Text, v.Values[0].Text)
		}
		payload[len(payload)/2] ^= 1
		if dump.Open(payload) == nil {
			t.Errorf("%s: damage was not detected", name.Text)
		}
	}
}
