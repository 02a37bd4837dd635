package events

import (
	"io"
	"strings"
	"testing"
)

// The first two conversations are recorded from libzmq 2.2.1 and 3.2.6; JeroMQ 0.3 says the same as the latter.
func TestOldSubscribers(t *testing.T) {
	const signature = "\xff\x00\x00\x00\x00\x00\x00\x00\x01\x7f"
	for _, c := range []struct {
		name   string
		talk   []string // in turn: what the client says, what it hears then
		wanted []Header
		event  string
	}{
		{"libzmq 2", []string{"\x01\x00", signature},
			[]Header{Supvisors, Instance, Application, Process, Event, HostStatistics, ProcessStatistics},
			"\x06\x01event\x03\x00{}"},
		{"libzmq 3", []string{signature, signature + "\x03", "\x01\x02", "\x01\x00\x00", "\x00\x00\x00\x06\x01event",
			""}, []Header{Event}, "\x01\x05event\x00\x02{}"},
		{"frames of 1.0 and subscriptions", []string{signature, signature + "\x03", "\x00\x02", "\x01\x01\x00",
			"\x01\x00\x07\x00\x01event", ""}, []Header{Event},
			"\x06\x01event\x03\x00{}"},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := NewHub()
			var log journal
			addr, cancel := serve(t, NewZMQ(h, log.logger()))
			p := dialPeer(t, addr)
			hear := func(want string) {
				t.Helper()
				got := make([]byte, len(want))
				if _, err := io.ReadFull(p.r, got); err != nil || string(got) != want {
					t.Fatalf("heard %q %v, not %q", got, err, want)
				}
			}
			for i := 0; i < len(c.talk); i += 2 {
				p.send(c.talk[i])
				hear(c.talk[i+1])
			}
			await(t, h, c.wanted...)
			h.Publish(Event, []byte("{}"))
			hear(c.event)
			p.Close()
			await(t, h)
			cancel()
			if lines := log.lines("level=WARN"); len(lines) > 0 {
				t.Error(strings.Join(lines, "\n"))
			}
		})
	}
}
