package link

import (
	"context"
	"net"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/wire"
)

func TestChainIsRefusedAfterARefusal(t *testing.T) {
	closed, serves := 0, false
	server := echoServer(&closed)
	server.Owns = func(uint32, uint16) bool { return serves }
	s := server.Session(0, wire.Peer{})
	drive(s, secretForTests)
	for i, step := range []struct {
		slot            uint16
		flags           uint8
		serves, refused bool
	}{
		{1, 0, false, true},
		{1, flagFollows, true, true},
		{2, flagFollows, true, false},
		{2, flagFollows | flagMany, true, true},
		{3, flagFollows, true, true},
		{3, flagFollows | flagAnywhere, true, false},
		{1, 0, true, false},
		{3, flagFollows | flagMany, true, false},
	} {
		serves = step.serves
		out, _ := drive(s, append((&request{length: 2, slot: step.slot, flags: step.flags}).append(nil), "a\n"...))
		if _, flags := replies(t, out); (flags[0] == flagMoved) != step.refused {
			t.Errorf("request %d: the reply has flags %d", i, flags[0])
		}
	}
	in, out := append((&request{length: 2}).append(nil), "a\n"...), &wire.Out{}
	in = append((&request{length: 2, flags: flagFollows}).append(in), "b\n"...)
	if n := testing.AllocsPerRun(100, func() { s.Feed(in, out); out.Drop() }); n != 0 {
		t.Errorf("an accepted chain makes %v allocations", n)
	}
}

func TestChainEndsWithItsConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := NewClient(func(context.Context) (net.Conn, error) {
			here, there := net.Pipe()
			go serveEcho(t, there)
			return here, nil
		})
		defer client.Close()
		woken := make(counted, 1)
		ask := func(text string, follows bool) State {
			call := &Call{Batch: &Batch{Waker: woken}}
			client.Send(call, Target{Follows: follows}, []byte(text))
			client.Flush()
			<-woken
			return call.State
		}
		got := []State{ask("a\n", false), ask("break\n", true), ask("b\n", true), ask("c\n", true), ask("d\n", false), ask("e\n", true)}
		if want := []State{Answered, Failed, Unsent, Unsent, Answered, Answered}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
