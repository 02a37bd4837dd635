package doctor

import (
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/supervisor/listeners"
)

// stallAdvice describes each cause for which an event listener gets no more events.
var stallAdvice = map[listeners.StallCause]struct {
	reason, remedy string
	// mayRecover is true if the listener may only be slow.
	mayRecover bool
}{
	listeners.StallBrokenProtocol: {
		reason: "it has violated the event listener protocol, and is in the UNKNOWN state",
		remedy: "let it write only READY and RESULT to stdout, and all other output to stderr",
	},
	listeners.StallClosedInput: {
		reason: "it has closed its stdin",
		remedy: "let it keep stdin open",
	},
	listeners.StallNotReady: {
		reason:     "it has not sent READY",
		remedy:     "let it write the line READY before each event, and flush stdout",
		mayRecover: true,
	},
	listeners.StallNoResult: {
		reason:     "it has not responded to its last event",
		remedy:     "let it write a RESULT after each event, and flush stdout",
		mayRecover: true,
	},
	listeners.StallRejecting: {
		reason:     "it keeps rejecting the oldest event",
		remedy:     "let it respond with OK, also to the events that it ignores",
		mayRecover: true,
	},
}

// StalledListeners reports the event listeners that are RUNNING, but get no more events.
func StalledListeners(stalled []listeners.Stall) (found []Problem) {
	for _, listener := range stalled {
		name, advice := listener.Name.String(), stallAdvice[listener.Cause]
		p := Problem{
			Severity: Error,
			Name:     name,
			Check:    Listener,
			Problem:  "this listener gets no more events, because " + advice.reason,
			Hint:     advice.remedy + "; then run supervisorctl restart " + shellword.Quote(name),
		}
		if advice.mayRecover {
			p.Severity, p.Since, p.Grace = Warning, listener.Since, DefaultGrace
		}
		found = append(found, p)
	}
	return found
}
