package notify

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/lib/timespec"
)

// startupGrace is how long a problem that an earlier daemon has reported may be missing before it counts as over.
// A daemon that has just started does not know its cluster yet.
const startupGrace = time.Minute

// tracker turns repeated lists of problems into one report for each problem that lasts. It has no clock.
type tracker struct {
	// delay is how long a problem must last before it is reported, unless it is urgent, and how long it must be gone
	// before it can be reported again.
	delay   time.Duration
	entries map[string]*trackedProblem // by the keys of identify
	quiet   quietPeriods
}

type trackedProblem struct {
	reportedText string    // "" until the problem is reported
	deadline     time.Time // when the problem is reported, or forgotten if it is gone; zero if neither is due
}

// newTracker returns a tracker that does not repeat the reports of an earlier one; see [tracker.reported].
func newTracker(delay time.Duration, reported map[string]string, now time.Time) *tracker {
	t := &tracker{delay: delay, entries: map[string]*trackedProblem{}, quiet: quietPeriods{}}
	for key, text := range reported {
		t.entries[key] = &trackedProblem{reportedText: text, deadline: now.Add(startupGrace)}
	}
	return t
}

// observe takes the problems that exist now, and returns those to report. The caller must have passed at least these
// problems to t.quiet.
func (t *tracker) observe(problems []doctor.Problem, now time.Time) (due []doctor.Problem) {
	current := t.identify(problems)
	for key, entry := range t.entries {
		if _, exists := current[key]; exists {
			continue
		}
		switch {
		case entry.reportedText == "":
			delete(t.entries, key)
		case entry.deadline.IsZero():
			entry.deadline = now.Add(t.delay)
		case !now.Before(entry.deadline):
			delete(t.entries, key)
		}
	}
	for key, problem := range current {
		entry, quietEnd := t.entries[key], t.quiet.until(problem)
		isReported := entry != nil && entry.reportedText != ""
		switch {
		case !isReported && now.Before(quietEnd):
			t.entries[key] = &trackedProblem{deadline: quietEnd}
		case problem.Urgent && !isReported:
			t.entries[key] = &trackedProblem{reportedText: problem.Problem}
			due = append(due, problem)
		case entry == nil:
			t.entries[key] = &trackedProblem{deadline: now.Add(t.delay)}
		case isReported:
			entry.deadline = time.Time{}
		case !now.Before(entry.deadline):
			*entry = trackedProblem{reportedText: problem.Problem}
			due = append(due, problem)
		default: // The deadline may come from a quiet period that no longer excuses the problem.
			entry.deadline = timespec.Earlier(entry.deadline, now.Add(t.delay))
		}
	}
	slices.SortFunc(due, doctor.Compare)
	return due
}

// identify gives each problem a key that stays the same while its text changes, for example with a percentage.
// Problems that differ only in their texts, such as two full disks, are numbered. Those that were reported get the
// first numbers, so that a further key belongs to the new problem.
func (t *tracker) identify(problems []doctor.Problem) map[string]doctor.Problem {
	isReported := map[string]bool{}
	for _, entry := range t.entries {
		isReported[entry.reportedText] = true
	}
	byKey := map[string]doctor.Problem{}
	counts := map[string]int{}
	for _, reported := range []bool{true, false} {
		for _, p := range problems {
			if isReported[p.Problem] == reported {
				subject := fmt.Sprintf("%s|%s|%s", p.Check, p.Name, p.At)
				counts[subject]++
				byKey[fmt.Sprintf("%s|%d", subject, counts[subject])] = p
			}
		}
	}
	return byKey
}

// nextDeadline returns when observe must be called although nothing has changed, or the zero time.
func (t *tracker) nextDeadline() (next time.Time) {
	for _, entry := range t.entries {
		next = timespec.Earlier(next, entry.deadline)
	}
	return next
}

// reported returns the texts of the reported problems by their keys. The state file stores the result.
func (t *tracker) reported() map[string]string {
	texts := map[string]string{}
	for key, entry := range t.entries {
		if entry.reportedText != "" {
			texts[key] = entry.reportedText
		}
	}
	return texts
}
