package event

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// ListenerState is the protocol state of an event listener process. The numeric values are Supervisor's.
type ListenerState int

// The listener states.
const (
	ListenerReady ListenerState = 10 // The listener can accept an event.
	ListenerBusy  ListenerState = 20 // The listener is processing an event.
	// ListenerAcknowledged means that the listener has just started or responded, and has not sent READY yet.
	ListenerAcknowledged ListenerState = 30
	// ListenerUnknown means that the listener violated the protocol. It receives no more events.
	ListenerUnknown ListenerState = 40
)

var listenerStates = map[ListenerState]string{
	ListenerReady: "READY", ListenerBusy: "BUSY", ListenerAcknowledged: "ACKNOWLEDGED", ListenerUnknown: "UNKNOWN",
}

// String returns Supervisor's name of the state.
func (s ListenerState) String() string {
	if name, ok := listenerStates[s]; ok {
		return name
	}
	return fmt.Sprintf("ListenerState(%d)", int(s))
}

// Outcome is the result of the event that a listener was processing.
type Outcome int

// The outcomes.
const (
	NoOutcome Outcome = iota // The state change did not concern an event.
	Processed                // The listener responded with "RESULT 2\nOK".
	Rejected                 // The result was not "OK", so the event must be sent again.
	// BadResult means that the result line was malformed. The event must be sent again, and the listener
	// becomes UNKNOWN.
	BadResult
)

// A Transition is a state change caused by a listener's output.
type Transition struct {
	From, To ListenerState
	Outcome  Outcome
	// Line is the malformed line if Outcome is BadResult.
	Line string
	// Text is the body of the result if the Listener was created by NewRelay.
	Text string
}

const (
	readyToken   = "READY\n"
	resultPrefix = len("RESULT ")
	resultOK     = "OK"
	// maxResultLine is the maximum length of a result line in bytes. A longer line is a protocol error.
	maxResultLine = 1024
	// maxText is the maximum length of a relay's result. It is several times the size of the largest event.
	maxText = 1 << 20
)

// A Listener is the daemon's side of the protocol with one listener process. Call Send before writing an event
// to the process's stdin, and Feed with the data from its stdout. A Listener is not safe for concurrent use.
type Listener struct {
	state ListenerState
	// line holds an incomplete READY token or result line.
	line []byte
	// These fields track the body of a result: the remaining and total length, and the data so far. Except for
	// a relay, only enough bytes to recognize "OK" are stored.
	inResult bool
	missing  int
	length   int
	result   []byte
	// relay is set if the whole result is returned to the caller, regardless of its content.
	relay bool
	// counted is how many bytes of a relay's result have been decoded into characters.
	counted int
}

// NewListener returns the state of a process that was just spawned: ACKNOWLEDGED.
func NewListener() *Listener { return &Listener{state: ListenerAcknowledged} }

// NewRelay returns a Listener for a process whose results are text to pass on. No result counts as a rejection.
func NewRelay() *Listener { return &Listener{state: ListenerAcknowledged, relay: true} }

// State returns the current state.
func (l *Listener) State() ListenerState { return l.state }

// Send makes a READY listener BUSY. It reports false, and changes nothing, in any other state.
func (l *Listener) Send() bool {
	if l.state != ListenerReady {
		return false
	}
	l.state = ListenerBusy
	return true
}

// Feed processes output of the listener and returns the resulting state changes in order. The result does not
// depend on how the output is split across calls.
func (l *Listener) Feed(data []byte) []Transition {
	var out []Transition
	for len(data) > 0 && l.state != ListenerUnknown {
		var r Transition
		var done bool
		switch {
		case l.state == ListenerAcknowledged:
			data, r, done = l.feedReady(data)
		// Output from a READY listener violates the protocol.
		case l.state == ListenerReady:
			r = l.transitionTo(ListenerUnknown, NoOutcome)
			done = true
		case l.inResult && l.relay:
			data, r, done = l.feedText(data)
		case l.inResult:
			data, r, done = l.feedResult(data)
		default:
			data, r, done = l.feedResultLine(data)
		}
		if done {
			out = append(out, r)
		}
	}
	return out
}

// feedReady waits for "READY\n". Like Supervisor, it compares only once it has as many bytes as the token.
func (l *Listener) feedReady(data []byte) ([]byte, Transition, bool) {
	n := min(len(readyToken)-len(l.line), len(data))
	l.line = append(l.line, data[:n]...)
	data = data[n:]
	if len(l.line) < len(readyToken) {
		return data, Transition{}, false
	}
	to := ListenerUnknown
	if string(l.line) == readyToken {
		to = ListenerReady
	}
	return data, l.transitionTo(to, NoOutcome), true
}

// feedResultLine waits for "RESULT <length>\n". Like Supervisor, it parses the number after the seventh byte
// and ignores the word before it.
func (l *Listener) feedResultLine(data []byte) ([]byte, Transition, bool) {
	end := bytes.IndexByte(data, '\n')
	if end < 0 {
		l.line = append(l.line, data...)
		if len(l.line) > maxResultLine {
			return nil, l.badResult(l.line[:maxResultLine]), true
		}
		return nil, Transition{}, false
	}
	line := append(l.line, data[:end]...)
	data = data[end+1:]
	if len(line) > maxResultLine {
		return data, l.badResult(line[:maxResultLine]), true
	}
	length, err := strconv.Atoi(strings.TrimSpace(string(line[min(resultPrefix, len(line)):])))
	if err != nil || length < 0 || l.relay && length > maxText {
		return data, l.badResult(line), true
	}
	l.line, l.inResult, l.length, l.missing = nil, true, length, length
	if length == 0 {
		return data, l.finish(), true
	}
	return data, Transition{}, false
}

// feedResult waits for the end of the result. It stores only the first bytes, which suffice to recognize "OK".
func (l *Listener) feedResult(data []byte) ([]byte, Transition, bool) {
	n := min(l.missing, len(data))
	l.missing -= n
	keep := min(n, len(resultOK)-len(l.result))
	l.result = append(l.result, data[:keep]...)
	if l.missing > 0 {
		return data[n:], Transition{}, false
	}
	return data[n:], l.finish(), true
}

// feedText waits for the end of a relay's result. Python listeners give the length in characters, and others in
// bytes. The two cases are distinguished by the position of the "READY\n" that must follow.
func (l *Listener) feedText(data []byte) ([]byte, Transition, bool) {
	l.result = append(l.result, data...)
	for l.missing > 0 && utf8.FullRune(l.result[l.counted:]) {
		_, size := utf8.DecodeRune(l.result[l.counted:])
		l.counted += size
		l.missing--
	}
	end := l.counted
	if next := l.result[min(l.length, len(l.result)):]; l.counted > l.length && len(next) > 0 {
		switch {
		case bytes.HasPrefix(next, []byte(readyToken)):
			end = l.length
			l.missing = 0
		case strings.HasPrefix(readyToken, string(next)):
			// More data is needed to decide whether the length counts bytes.
			return nil, Transition{}, false
		}
	}
	if l.missing > 0 {
		return nil, Transition{}, false
	}
	rest := l.result[end:]
	l.result = l.result[:end]
	return rest, l.finish(), true
}

func (l *Listener) finish() Transition {
	if l.relay {
		text := string(l.result)
		r := l.transitionTo(ListenerAcknowledged, Processed)
		r.Text = text
		return r
	}
	if l.length == len(resultOK) && string(l.result) == resultOK {
		return l.transitionTo(ListenerAcknowledged, Processed)
	}
	return l.transitionTo(ListenerAcknowledged, Rejected)
}

func (l *Listener) badResult(line []byte) Transition {
	// Convert the line first, because transitionTo resets the buffer.
	text := Text(line)
	r := l.transitionTo(ListenerUnknown, BadResult)
	r.Line = text
	return r
}

// transitionTo enters a new state and resets the parser.
func (l *Listener) transitionTo(to ListenerState, outcome Outcome) Transition {
	r := Transition{From: l.state, To: to, Outcome: outcome}
	*l = Listener{state: to, relay: l.relay}
	return r
}
