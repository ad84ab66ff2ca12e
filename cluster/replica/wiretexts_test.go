package replica

import "testing"

// Nodes of different releases compare these replies as text, so they must never be reworded.
func TestRepliesKeepTheirText(t *testing.T) {
	for got, want := range map[string]string{
		replyApplied:          "ok",
		replyRejected:         "ok, but for changes of slots that are this node's by now",
		replyUnknown:          "a frame of another version",
		notYet:                "not yet",
		errStaleRound.Error(): "a copy that was given up",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
