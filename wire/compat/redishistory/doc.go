// Package redishistory contains only tests. They check that concurrent clients of the Redis server cannot tell that the
// server has many threads, and that every dump is a point-in-time snapshot.
//
// # A history
//
// Several clients send pipelines at once to the real binary (record_test.go): commands on all data types, commands
// with several keys, scripts, transactions with WATCH, blocking reads, PUBLISH and changes of subscriptions
// (requests_test.go). They use RESP3, so each client receives one sequence of replies, messages and keyspace events.
// Another client takes dumps in three ways: by BGSAVE, as redis-cli --rdb does, and as a replica does. A real Redis
// loads each dump, and the loaded content counts as the reply to the request for the dump. A real replica attaches in
// the middle of the history, and must have the final state.
//
// # The check
//
// model_test.go is a single-threaded server. search_test.go looks for an order of all requests in which the model
// sends every client exactly what that client received, and in which no request takes effect before it was sent. This
// is linearizability, extended to messages.
//
// TestOriginalsAreLinearizable checks the model: it must explain the histories of Redis 7.2 and Valkey.
// TestAlteredHistoriesFail checks the search.
//
// # Limits
//
// Keys expire in a third of the histories. The model lets such a key vanish between any two requests, for all clients
// at once, but not within a script or transaction. It does not check the expiry time. Those histories have no keyspace
// events, WATCH, KEYS or DBSIZE, which depend on when an expired key is removed. No key is evicted, and a subscribed
// client does not block.
package redishistory
