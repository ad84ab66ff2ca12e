// This program exercises common uses of go-redis's Redis Cluster client, and checks each reply. It prints the number of
// checks. Usage: main host port.
package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"reflect"
	"sync/atomic"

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
		use(context.Background(), &redis.ClusterOptions{Addrs: []string{net.JoinHostPort(os.Args[1], os.Args[2])}, Protocol: protocol})
	}
	fmt.Println(checks)
}

func use(ctx context.Context, options *redis.ClusterOptions) {
	r := redis.NewClusterClient(options)
	defer r.Close()
	var masters atomic.Int32
	same(r.ForEachMaster(ctx, func(ctx context.Context, node *redis.Client) error {
		masters.Add(1)
		return node.FlushAll(ctx).Err()
	}), nil)
	same(masters.Load(), int32(3))

	const keys = 300
	for i := range keys {
		same(r.Set(ctx, fmt.Sprint("key", i), i, 0).Err(), nil)
	}
	var answers []*redis.IntCmd
	_, err := r.Pipelined(ctx, func(p redis.Pipeliner) error {
		for i := range keys {
			answers = append(answers, p.Incr(ctx, fmt.Sprint("key", i)))
		}
		return nil
	})
	same(err, nil)
	for i, a := range answers {
		same(a.Val(), int64(i+1))
	}
	_, err = r.TxPipelined(ctx, func(p redis.Pipeliner) error {
		p.Set(ctx, "{user}a", 1, 0)
		p.IncrBy(ctx, "{user}b", 2)
		return nil
	})
	same(err, nil)
	same(r.MGet(ctx, "{user}a", "{user}b").Val(), []any{"1", "2"})
	same(r.Watch(ctx, func(tx *redis.Tx) error {
		_, err := tx.TxPipelined(ctx, func(p redis.Pipeliner) error { p.Incr(ctx, "{user}a"); return nil })
		return err
	}, "{user}a"), nil)
	add := redis.NewScript("return redis.call('get', KEYS[1]) + redis.call('get', KEYS[2]) + ARGV[1]")
	same(add.Run(ctx, r, []string{"{user}a", "{user}b"}, 5).Val(), int64(9))
	same(r.LPush(ctx, "list", "a", "b").Val(), int64(2))
	same(r.BRPop(ctx, 0, "list").Val(), []string{"list", "a"})

	listener := r.Subscribe(ctx, "news")
	_, err = listener.Receive(ctx)
	same(err, nil)
	same(r.Publish(ctx, "news", "x").Err(), nil)
	m, err := listener.ReceiveMessage(ctx)
	same(err, nil)
	same(m.Payload, "x")
	listener.Close()

	copies := *options
	copies.ReadOnly, copies.RouteRandomly = true, true // also read from replicas, which may lag by a few milliseconds
	replicas := redis.NewClusterClient(&copies)
	defer replicas.Close()
	for i := range 50 {
		err := replicas.Get(ctx, fmt.Sprint("key", i)).Err()
		same(err == nil || err == redis.Nil, true)
	}
}
