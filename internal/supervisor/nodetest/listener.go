package nodetest

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// handleEvent simulates an event listener that acknowledges an event. It checks that the listener receives
// every state change of a process in order.
func (p *proc) handleEvent(data []byte) {
	header, payload, _ := strings.Cut(string(data), "\n")
	_, event, _ := strings.Cut(header, "eventname:PROCESS_STATE_")
	event, _, _ = strings.Cut(event, " ")
	var from, of string
	for _, field := range strings.Fields(payload) {
		switch key, value, _ := strings.Cut(field, ":"); key {
		case "from_state":
			from = value
		case "processname":
			of += value
		case "groupname":
			of = value + ":" + of
		}
	}
	h := p.host
	h.mu.Lock()
	last := h.lastListenerEvent[p.namespec.String()+of]
	now := from + " " + event
	h.lastListenerEvent[p.namespec.String()+of] = now
	h.mu.Unlock()
	// The process may have been replaced by a new process, which begins in STOPPED.
	isReplaced := now == "STOPPED STARTING" && regexp.MustCompile(" (STOPPED|EXITED|FATAL)$").MatchString(last)
	// An event that was not acknowledged is delivered again.
	isRedelivered := last == now
	if last != "" && !isRedelivered && !strings.HasSuffix(last, " "+from) && !isReplaced {
		h.violate("%s hears that %s went from %s to %s, after it has heard: %s", p, name(process.ParseNamespec(of)),
			from, event, last)
	}
	p.writeStdout("RESULT 2\nOKREADY\n")
}

// writeStdout appends text to the stdout of the process and notifies the daemon.
func (p *proc) writeStdout(text string) {
	h := p.host
	h.mu.Lock()
	p.output += text
	ready := p.ready
	h.mu.Unlock()
	if ready != nil {
		ready(child.Stdout)
	}
}

// listener generates an event listener section.
func (d generator) listener() program {
	return program{
		Name: "ear",
		Options: []string{"command=/srv/ear/listener", "events=PROCESS_STATE", "buffer_size=10000",
			fmt.Sprintf("priority=%d", pick(d, -1, 999, 2000))},
	}
}
