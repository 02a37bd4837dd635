package listeners

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/event"
)

func TestLongBuffer(t *testing.T) {
	crash, message := event.StateChanged{}, event.RemoteCommunication{Data: strings.Repeat("x", 4<<20)}
	for _, c := range []struct {
		name         string
		isLong       bool
		event        event.Event
		sent, queued int
	}{
		{"1,000 processes become FATAL", true, crash, 8000, 8000},
		{"endless events", true, crash, longBufferSize + 5, longBufferSize},
		{"large events", true, message, 30, 4},
		{"written size", false, crash, 30, 10},
		{"large events with a written size", false, message, 30, 10},
	} {
		d := newBench(10).d
		d.hasLongBuffer.Store(c.isLong)
		for range c.sent {
			d.accept(event.Notice{Event: c.event})
		}
		if queued, dropped := d.buffer.len(), int(d.dropped.Load()); queued != c.queued || dropped != c.sent-c.queued {
			t.Errorf("%s: %d events are queued and %d dropped, want %d queued", c.name, queued, dropped, c.queued)
		}
	}
}
