package redis

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// A subscriptionKind distinguishes channels, patterns and shard channels.
type subscriptionKind uint8

const (
	channelSubscription subscriptionKind = iota // SUBSCRIBE
	patternSubscription                         // PSUBSCRIBE
	shardSubscription                           // SSUBSCRIBE
	subscriptionKinds
)

// A pubSubHub holds channels and their subscribers. It never writes to a client: it only returns the clients to notify.
// An atomic count is checked first, so publishing costs nothing if there are no subscribers.
type pubSubHub[T comparable] struct {
	any    atomic.Bool
	mu     sync.RWMutex
	lists  [subscriptionKinds]map[string][]T
	orders []string // the patterns in order of subscription
	held   bool     // see Hold
}

// newPubSubHub returns a pubSubHub without subscribers.
func newPubSubHub[T comparable]() *pubSubHub[T] {
	h := &pubSubHub[T]{}
	for i := range h.lists {
		h.lists[i] = map[string][]T{}
	}
	return h
}

// Subscribe adds a subscriber, which must not be subscribed to `name` already.
func (h *pubSubHub[T]) Subscribe(kind subscriptionKind, name string, t T) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if kind == patternSubscription && len(h.lists[kind][name]) == 0 {
		h.orders = append(h.orders, name)
	}
	h.lists[kind][name] = append(h.lists[kind][name], t)
	h.any.Store(true)
}

// Unsubscribe removes a subscriber.
func (h *pubSubHub[T]) Unsubscribe(kind subscriptionKind, name string, t T) {
	h.mu.Lock()
	defer h.mu.Unlock()
	list := h.lists[kind][name]
	if i := slices.Index(list, t); i >= 0 {
		list = slices.Delete(list, i, i+1)
	}
	h.lists[kind][name] = list
	if len(list) > 0 {
		return
	}
	delete(h.lists[kind], name)
	if kind == patternSubscription {
		h.orders = slices.DeleteFunc(h.orders, func(p string) bool { return p == name })
	}
	h.updateAny()
}

func (h *pubSubHub[T]) updateAny() {
	h.any.Store(h.held || len(h.lists[channelSubscription])+len(h.lists[patternSubscription])+len(h.lists[shardSubscription]) > 0)
}

// Hold makes the method Any return true while a transaction changes subscriptions, so that other loops do not act on an
// intermediate state.
func (h *pubSubHub[T]) Hold(held bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.held = held
	h.updateAny()
}

// Publish calls `notify` for each subscriber of a channel, with an empty pattern, and then for each subscriber of a
// matching pattern. It returns the number of calls.
func (h *pubSubHub[T]) Publish(kind subscriptionKind, name string, notify func(t T, kind subscriptionKind, pattern string)) (n int) {
	if !h.any.Load() {
		return 0
	}
	h.mu.RLock()
	defer h.mu.RUnlock()
	for _, t := range h.lists[kind][name] {
		notify(t, kind, "")
		n++
	}
	if kind != channelSubscription {
		return n
	}
	for _, pattern := range h.orders {
		if !command.Match(pattern, name, false) {
			continue
		}
		for _, t := range h.lists[patternSubscription][pattern] {
			notify(t, patternSubscription, pattern)
			n++
		}
	}
	return n
}

// Names returns the sorted channels, or patterns, that have subscribers.
func (h *pubSubHub[T]) Names(kind subscriptionKind) []string {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return slices.Sorted(maps.Keys(h.lists[kind]))
}

// NameCount returns how many channels, or patterns, have subscribers.
func (h *pubSubHub[T]) NameCount(kind subscriptionKind) int {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return len(h.lists[kind])
}

// Each calls f with all subscriptions.
func (h *pubSubHub[T]) Each(f func(kind subscriptionKind, name string, t T)) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	for kind := range h.lists {
		for name, list := range h.lists[kind] {
			for _, t := range list {
				f(subscriptionKind(kind), name, t)
			}
		}
	}
}

// Count returns the number of subscribers of a channel or pattern.
func (h *pubSubHub[T]) Count(kind subscriptionKind, name string) int {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return len(h.lists[kind][name])
}

// Any reports whether there are subscriptions.
func (h *pubSubHub[T]) Any() bool { return h.any.Load() }
