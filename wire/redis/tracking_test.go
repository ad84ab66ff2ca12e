package redis

import "testing"

func TestInvalidationIsNotLost(t *testing.T) {
	for _, options := range []string{
		"optout; client caching no; blpop q 1; exists k",
		"optout; client caching no; get; exists k",
		"bcast prefix a; client tracking on bcast",
		"; xread block 1000 streams k 0",
	} {
		t.Run(options, func(t *testing.T) {
			r := newRig(t).as72()
			reader, writer := r.dial(), r.dial()
			reader.pipeline("hello 3; client tracking on " + options)
			r.tick(2000)
			reader.pipeline("ping")
			writer.pipeline("xadd k * f v")
			reader.expectNext("invalidate")
		})
	}
}

func TestBroadcastNamesEachKeyOnce(t *testing.T) {
	r := newRig(t)
	reader, writer := r.dial(), r.dial()
	reader.pipeline("hello 3; client tracking on bcast")
	writer.pipeline("mset b 1 a 1 b 2")
	reader.expectNext("*2\r\n$1\r\na\r\n$1\r\nb\r\n")
}
