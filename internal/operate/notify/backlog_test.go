package notify

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state/history"
)

func TestRefusalsDoNotPushFailuresOutOfMessage(t *testing.T) {
	var refusals, failures batch
	for range 2 * maxEvents {
		refusals.add(history.Record{Kind: history.Refused, Text: strings.Repeat("x", 100)})
	}
	failures.add(history.Record{Kind: history.Process, Text: "db is FATAL"})
	failures.add(history.Record{Kind: history.Process, Text: "web is FATAL"})
	m := newMessage("n1", refusals.followedBy(failures), plainFormat)
	if want := "n1: 102 events\ndb is FATAL\nweb is FATAL\nxxx"; !strings.HasPrefix(m.Text, want) {
		t.Errorf("got %.80q, want a text that begins with %q", m.Text, want)
	}
	if got := len(m.Events); got != maxEvents {
		t.Errorf("got %d events, want %d", got, maxEvents)
	}
}

func TestLossesOfLargeClusterCanBeRemoved(t *testing.T) {
	var waiting backlog
	for range 99 {
		waiting.fresh.add(history.Record{Kind: history.Master, Alarm: config.NotifyNodeLost})
	}
	waiting.fresh.add(history.Record{Kind: history.Process, Text: "db is FATAL"})
	waiting.remove(isLoss)
	if got, want := newMessage("n1", waiting.fresh, plainFormat).Text, "n1: db is FATAL"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
