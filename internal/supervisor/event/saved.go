package event

import "fmt"

// This file serializes events and listener state, so that they survive an in-place upgrade of the daemon.

// Past is a serialized event that was published before an in-place upgrade.
type Past struct {
	// Name is the event type, in the form that ParseType accepts.
	Name string `json:"name"`
	// Text is the event's payload.
	Text string `json:"text"`
	kind Type
}

// Save returns the serializable form of an event.
func Save(ev Event) Past { return Past{Name: ev.Type().String(), Text: ev.Payload()} }

// Restore returns the saved event. It fails if this release does not know the event type.
func (p Past) Restore() (Event, error) {
	var err error
	p.kind, err = ParseType(p.Name)
	if err != nil {
		return nil, fmt.Errorf("saved event: %w", err)
	}
	return p, nil
}

// Type implements Event.
func (p Past) Type() Type { return p.kind }

// Payload implements Event.
func (p Past) Payload() string { return p.Text }

func (Past) sealed() {}

// SavedListener is the serializable protocol state of a Listener.
type SavedListener struct {
	State    ListenerState `json:"state"`
	Line     []byte        `json:"line,omitempty"`
	InResult bool          `json:"in_result,omitempty"`
	Missing  int           `json:"missing,omitempty"`
	Length   int           `json:"length,omitempty"`
	Result   []byte        `json:"result,omitempty"`
	Relay    bool          `json:"relay,omitempty"`
	Counted  int           `json:"counted,omitempty"`
}

// Save returns the protocol state, for use with RestoreListener.
func (l *Listener) Save() SavedListener {
	return SavedListener{
		State:    l.state,
		Line:     l.line,
		InResult: l.inResult,
		Missing:  l.missing,
		Length:   l.length,
		Result:   l.result,
		Relay:    l.relay,
		Counted:  l.counted,
	}
}

// RestoreListener returns a Listener that continues from a saved protocol state.
func RestoreListener(s SavedListener) *Listener {
	return &Listener{
		state:    s.State,
		line:     s.Line,
		inResult: s.InResult,
		missing:  s.Missing,
		length:   s.Length,
		result:   s.Result,
		relay:    s.Relay,
		counted:  s.Counted,
	}
}

// Next returns the serial of the next event.
func (b *Bus) Next() uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.next
}

// Resume sets the serial number of the next event.
func (b *Bus) Resume(next uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.next = next
}
