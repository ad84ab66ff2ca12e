package netio

import "testing"

func TestBusyLoopSeesEveryConnectionPostedToIt(t *testing.T) {
	p, err := openPoller()
	if err != nil {
		t.Fatal(err)
	}
	defer p.close()
	var events [breathMax]fdEvent
	for i, argument := range []any{"a tick", new(accepted), new(accepted)} {
		p.post(func(any) {}, argument)
		if n := p.pollNow(events[:]); n != 1 || events[0].fd != p.tasksFD() {
			t.Fatalf("post %d caused %d events", i, n)
		}
		if got := len(p.takeAccepted()); got != min(i, 1) {
			t.Fatalf("post %d brought %d connections", i, got)
		}
	}
	if len(p.tasks) != 1 {
		t.Errorf("%d tasks are left for the end of the turn, want the tick", len(p.tasks))
	}
}
