// This program exercises common uses of go-redis, and checks each reply. It prints the number of checks. Usage: main
// host port.
package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"reflect"
	"time"

	"github.com/redis/go-redis/v9"
)

var checks int

func same(have, want any) {
	checks++
	if !reflect.DeepEqual(have, want) {
		fmt.Fprintf(os.Stderr, "check %d: have %#v, want %#v\n", checks, have, want)
		os.Exit(1)
	}
}

func main() {
	for _, protocol := range []int{2, 3} {
		use(context.Background(), redis.NewClient(&redis.Options{Addr: net.JoinHostPort(os.Args[1], os.Args[2]), Protocol: protocol}))
	}
	fmt.Println(checks)
}

func use(ctx context.Context, r *redis.Client) {
	defer r.Close()
	r.FlushAll(ctx)
	same(r.Set(ctx, "name", "panda", time.Minute).Val(), "OK")
	same(r.Get(ctx, "name").Val(), "panda")
	same(r.Get(ctx, "nothing").Err(), redis.Nil)
	same(r.SetNX(ctx, "name", "bear", 0).Val(), false)
	same(r.HSet(ctx, "user", "name", "Ann", "age", 3).Val(), int64(2))
	same(r.HGetAll(ctx, "user").Val(), map[string]string{"name": "Ann", "age": "3"})
	same(r.ZAdd(ctx, "board", redis.Z{Score: 1.5, Member: "ann"}, redis.Z{Score: 2, Member: "bob"}).Val(), int64(2))
	same(r.ZRangeWithScores(ctx, "board", 0, -1).Val(), []redis.Z{{Score: 1.5, Member: "ann"}, {Score: 2, Member: "bob"}})

	var n *redis.IntCmd
	_, err := r.TxPipelined(ctx, func(p redis.Pipeliner) error {
		p.Incr(ctx, "n")
		n = p.Incr(ctx, "n")
		return nil
	})
	same(err, nil)
	same(n.Val(), int64(2))
	err = r.Watch(ctx, func(tx *redis.Tx) error {
		r.Incr(ctx, "n")
		_, err := tx.TxPipelined(ctx, func(p redis.Pipeliner) error { p.Set(ctx, "n", 0, 0); return nil })
		return err
	}, "n")
	same(errors.Is(err, redis.TxFailedErr), true)

	go func() {
		time.Sleep(50 * time.Millisecond)
		r.RPush(ctx, "inbox", "hello")
	}()
	same(r.BLPop(ctx, 5*time.Second, "inbox").Val(), []string{"inbox", "hello"})

	p := r.Subscribe(ctx, "news")
	_, err = p.Receive(ctx)
	same(err, nil)
	same(r.Publish(ctx, "news", "hi").Val(), int64(1))
	same((<-p.Channel()).Payload, "hi")
	p.Close()

	same(redis.NewScript("return redis.call('incrby', KEYS[1], ARGV[1])").Run(ctx, r, []string{"s"}, 4).Val(), int64(4))
	id := r.XAdd(ctx, &redis.XAddArgs{Stream: "events", Values: []any{"kind", "login"}}).Val()
	same(r.XRange(ctx, "events", "-", "+").Val(), []redis.XMessage{{ID: id, Values: map[string]any{"kind": "login"}}})
	iter, keys := r.Scan(ctx, 0, "n*", 10).Iterator(), 0
	for iter.Next(ctx) {
		keys++
	}
	same(keys, 2)
}
