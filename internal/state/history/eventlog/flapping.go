package eventlog

import (
	"fmt"
	"time"
)

const (
	// An event is flapping once it has occurred flapLimit times with the same code and source within
	// flapWindow. Further occurrences are only counted, and one summary record is logged when the window ends.
	flapWindow = time.Minute
	flapLimit  = 10
	// maxFlaps is the number of distinct events that are tracked at a time. Untracked events are always logged.
	maxFlaps = 4096
)

// flapping counts repeated events in order to rate-limit them. The caller supplies the time. The zero value is
// ready to use.
type flapping struct {
	windows map[string]*flapWatch
	// queue holds the open windows, oldest first.
	queue []*flapWatch
}

// flapWatch counts the occurrences of one event in a window that starts at its first occurrence.
type flapWatch struct {
	flapKey string
	end     time.Time
	seen    int
	last    Record
}

func (f *flapping) isEmpty() bool { return len(f.queue) == 0 }

// admit counts the event and reports whether it should be logged as a separate record.
func (f *flapping) admit(r Record, flapKey string, now time.Time) bool {
	w := f.windows[flapKey]
	// A window that has ended stays in the queue until takeExpired collects its count.
	if w == nil || !now.Before(w.end) {
		if len(f.queue) >= maxFlaps {
			return true
		}
		if f.windows == nil {
			f.windows = make(map[string]*flapWatch)
		}
		w = &flapWatch{flapKey: flapKey, end: now.Add(flapWindow)}
		f.windows[flapKey] = w
		f.queue = append(f.queue, w)
	}
	w.seen++
	if w.seen <= flapLimit {
		return true
	}
	w.last = r
	return false
}

// nextExpiry returns the time at which the oldest window ends, or false if no window is open.
func (f *flapping) nextExpiry() (time.Time, bool) {
	if len(f.queue) == 0 {
		return time.Time{}, false
	}
	return f.queue[0].end, true
}

// takeExpired removes the windows that have ended, or every window if all is true, and returns their summary
// records.
func (f *flapping) takeExpired(now time.Time, all bool) []Record {
	var out []Record
	for len(f.queue) > 0 && (all || !now.Before(f.queue[0].end)) {
		w := f.queue[0]
		f.queue[0] = nil
		f.queue = f.queue[1:]
		if f.windows[w.flapKey] == w {
			delete(f.windows, w.flapKey)
		}
		if n := w.seen - flapLimit; n > 0 {
			r := w.last
			r.Time = now
			r.Message = fmt.Sprintf("%d more times within %d seconds: %s", n, int(flapWindow.Seconds()), r.Message)
			out = append(out, r)
		}
	}
	return out
}
