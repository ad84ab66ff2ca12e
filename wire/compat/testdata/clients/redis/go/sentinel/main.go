// This program increments a counter through Sentinel with go-redis; see package redissentinel. Usage: main name.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

func connect(replica bool) *redis.Client {
	return redis.NewFailoverClient(&redis.FailoverOptions{
		MasterName: "mymaster", SentinelAddrs: strings.Split(os.Getenv("SENTINELS"), ","), ReplicaOnly: replica,
		Password: os.Getenv("PASSWORD"), SentinelPassword: os.Getenv("SENTINEL_PASSWORD"),
	})
}

func main() {
	ctx, master, replica := context.Background(), connect(false), connect(true)
	for range time.Tick(100 * time.Millisecond) {
		err := replica.Exists(ctx, os.Args[1]).Err()
		if err == nil {
			err = master.Incr(ctx, os.Args[1]).Err()
		}
		if err != nil {
			fmt.Println(err)
		}
	}
}
