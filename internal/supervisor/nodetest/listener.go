package nodetest

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// hear is an event listener that takes an event: it answers OK. Listeners hear each change of a process, in order.
func (p *proc) hear(data []byte) {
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
	last := h.listened[p.of.String()+of]
	now := from + " " + event
	h.listened[p.of.String()+of] = now
	h.mu.Unlock()
	again := now == "STOPPED STARTING" && regexp.MustCompile(" (STOPPED|EXITED|FATAL)$").MatchString(last) // the program may be a new one
	if last != "" && last != now && !strings.HasSuffix(last, " "+from) && !again {                         // one that was not answered comes again
		h.violate("%s hears that %s went from %s to %s, after it has heard: %s", p, name(process.ParseNamespec(of)),
			from, event, last)
	}
	p.say("RESULT 2\nOKREADY\n")
}

// say writes to stdout.
func (p *proc) say(text string) {
	h := p.host
	h.mu.Lock()
	p.output += text
	ready := p.ready
	h.mu.Unlock()
	if ready != nil {
		ready(child.Stdout)
	}
}

// listener draws an event listener.
func (d drawer) listener() program {
	return program{
		name: "ear",
		options: []string{"command=/srv/ear/listener", "events=PROCESS_STATE", "buffer_size=10000",
			fmt.Sprintf("priority=%d", pick(d, -1, 999, 2000))},
	}
}
