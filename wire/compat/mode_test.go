package compat

import "testing"

// These tests cover behavior that the transcripts cannot show, because their server runs with one fixed set of flags.

// TestShutdownRefused checks each version's reply to shutdown without -A.
func TestShutdownRefused(t *testing.T) {
	test := func(v version, want string) {
		t.Run(string(v), func(t *testing.T) {
			s := start(t, subject(t, v))
			c := s.client(t)
			c.send("shutdown\r\nshutdown graceful\r\nmn\r\n")
			c.expect(want + want + "MN\r\n")
			if s.ended() {
				t.Error("the server ended")
			}
		})
	}
	test(v1618, "ERROR: shutdown not enabled\r\n")
	test(v1645, "SERVER_ERROR: shutdown not enabled\r\n")
}

// TestFlushForbidden tests the flag -F.
func TestFlushForbidden(t *testing.T) {
	for _, v := range []version{v1618, v1645} {
		t.Run(string(v), func(t *testing.T) {
			c := start(t, subject(t, v), "-F").client(t)
			const refused = "CLIENT_ERROR flush_all not allowed\r\n"
			c.send("set a 0 0 1\r\n1\r\nflush_all\r\nflush_all 0\r\nflush_all noreply\r\nget a\r\n")
			c.expect("STORED\r\n" + refused + refused + "VALUE a 0 1\r\n1\r\nEND\r\n")
		})
	}
}

// TestWithoutCAS tests the flag -C.
func TestWithoutCAS(t *testing.T) {
	for _, v := range []version{v1618, v1645} {
		t.Run(string(v), func(t *testing.T) {
			c := start(t, subject(t, v), "-C").client(t)
			c.send("set a 0 0 1\r\n1\r\ngets a\r\nmg a c\r\ncas a 0 0 1 0\r\n2\r\nget a\r\n")
			c.expect("STORED\r\nVALUE a 0 1 0\r\n1\r\nEND\r\nHD c0\r\nEXISTS\r\nVALUE a 0 1\r\n1\r\nEND\r\n")
		})
	}
}

// TestClusterConfig checks that a request for the cluster's members, as in AWS's auto-discovery, is answered as if
// there were no cluster.
func TestClusterConfig(t *testing.T) {
	s := start(t, subject(t, v1645))
	c := s.client(t)
	c.send("config get cluster\r\nget AmazonElastiCache:cluster\r\nmn\r\n")
	c.expect("ERROR\r\nEND\r\nMN\r\n")
}
