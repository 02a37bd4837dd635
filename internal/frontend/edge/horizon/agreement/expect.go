package agreement

import "time"

const (
	// startTimeout is how long the history waits for a process to start after a start command, or after the
	// previous process of the start sequence has exited as planned.
	startTimeout = time.Minute
	// restartTimeout is how long an automatic restart may take; Supervisor's own pause is a second.
	restartTimeout = 3 * time.Second
)

// expectation is a deadline by which a process of an application must start, with the reason for terminating
// the agreement otherwise. The zero value sets no deadline.
type expectation struct {
	by     time.Time
	reason int
	text   string
	// restart is true if the expected start is a local restart.
	restart bool
	// isRequested is true if a client has asked for that restart. See History.Restarting.
	isRequested bool
}

// expect sets or clears the deadline of an application.
func (h *History) expect(app *application, e expectation) {
	app.expected = e
	if e.by.IsZero() {
		delete(h.deadlines, app)
	} else {
		h.deadlines[app] = struct{}{}
	}
}

// nextDeadline returns the time until the earliest deadline, at most one hour.
func (h *History) nextDeadline() time.Duration {
	next := time.Hour
	for app := range h.deadlines {
		next = min(next, time.Until(app.expected.by))
	}
	return next
}

// expire terminates the applications whose deadline has passed.
func (h *History) expire(now time.Time) {
	for app := range h.deadlines {
		if !app.expected.by.After(now) {
			h.giveUp(app)
		}
	}
}

// giveUp terminates an application whose expected start did not happen.
func (h *History) giveUp(app *application) {
	at := time.Now()
	if app.run != nil {
		at = app.run.last
	}
	h.terminate(app, cause{reason: app.expected.reason, text: app.expected.text}, at)
	if app.stopping == 0 || app.run == nil {
		h.finish(app, at)
	}
}
