package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestMayRetryHere(t *testing.T) {
	l := operation(t, `<application name="shop"/>`, nil, "shop:db")
	want := func(when string, want bool) {
		t.Helper()
		if got := l.c.View().MayRetryHere(process.ParseNamespec("shop:db")); got != want {
			t.Errorf("%s: got %v, want %v", when, got, want)
		}
	}
	failOn := func(nick string) { l.process(nick, "shop:db", process.Starting, process.Backoff, process.Fatal) }
	failOn("n1")
	want("after a local failure", true)
	l.process("n2", "shop:db", process.Starting)
	want("while another node tries", false)
	failOn("n2")
	want("after a failure on another node", false)
	failOn("n1")
	want("after another local failure", true)
	l.peerRecord("n2", "shop:db", IntentStop)
	want("after a user's stop", false)
}
