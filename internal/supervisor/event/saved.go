package event

import "fmt"

// What is here writes events down for another image of the daemon, which goes on with them.

// Past is an event that another image of the daemon has published.
type Past struct {
	Name string `json:"name"` // as ParseType reads it
	Text string `json:"text"` // the payload
	kind Type
}

// Save writes an event down.
func Save(ev Event) Past { return Past{Name: ev.Type().String(), Text: ev.Payload()} }

// Restore returns the event. The error is a name that this release does not know.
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

// SavedListener is a Listener amid its talk.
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

// Save writes the talk down.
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

// RestoreListener goes on with a talk.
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

// Resume has the serials go on from there.
func (b *Bus) Resume(next uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.next = next
}
