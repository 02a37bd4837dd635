package notify

import (
	"context"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/state/history"
)

const (
	// maxEvents is the maximum number of records in a message. Further records are only counted.
	maxEvents = 50
	// maxKeptEvents is the maximum number of records in a batch. It exceeds the number of nodes in a large cluster, so
	// that [lossCheck] can remove the loss of each node from a backlog.
	maxKeptEvents = 1000
)

// batch holds the events of one message.
type batch struct {
	// records has at most maxKeptEvents of the events.
	records []event
	// count is the number of all events, including those that records has no room for.
	count int
}

func (b *batch) add(r history.Record) { b.addEvent(event{Record: r}) }

// addEvent appends an event, but keeps rejected requests last, so that an attacker cannot push a failure out of the
// message.
func (b *batch) addEvent(r event) {
	b.count++
	at := len(b.records)
	for r.Kind != history.Refused && at > 0 && b.records[at-1].Kind == history.Refused {
		at--
	}
	if at < maxKeptEvents {
		b.records = slices.Insert(b.records, at, r)
		b.records = b.records[:min(len(b.records), maxKeptEvents)]
	}
}

// followedBy returns a new batch with the events of b and then those of later.
func (b batch) followedBy(later batch) batch {
	all := batch{records: slices.Clone(b.records), count: b.count + later.count - len(later.records)}
	for _, r := range later.records {
		all.addEvent(r)
	}
	return all
}

// maxOvertaken is how often newer messages may arrive while an older one keeps failing, before that one is dropped.
const maxOvertaken = 3

// backlog holds the events that a receiver has not accepted yet.
type backlog struct {
	// failed has the events whose delivery was attempted and failed.
	failed batch
	// fresh has the events that have not been sent yet.
	fresh batch
	// overtaken counts how often the receiver accepted newer events and then rejected the failed batch again.
	overtaken int

	deliver func(batch) error
	// drop is called for a message that is given up.
	drop func(batch, error)
}

func (b *backlog) empty() bool { return b.failed.count+b.fresh.count == 0 }

// has reports whether any event matches.
func (b *backlog) has(matches func(event) bool) bool {
	return slices.ContainsFunc(b.failed.records, matches) || slices.ContainsFunc(b.fresh.records, matches)
}

// remove drops the events that match.
func (b *backlog) remove(matches func(event) bool) {
	for _, events := range []*batch{&b.failed, &b.fresh} {
		before := len(events.records)
		events.records = slices.DeleteFunc(events.records, matches)
		events.count -= before - len(events.records)
	}
}

// send tries to deliver all events in one message. An error means that events remain, and that the caller must try
// again. It drops a message only if the receiver refuses it, or has shown repeatedly that it fails on this one alone.
func (b *backlog) send() error {
	all := b.failed.followedBy(b.fresh)
	err := b.deliver(all)
	if err == nil || b.failed.count == 0 || b.fresh.count == 0 || !mayBlameMessage(err) {
		return b.settle(all, err)
	}
	// The older events may be the cause, and must not hold up the newer ones.
	err = b.deliver(b.fresh)
	if err != nil {
		b.keep(all)
		return err
	}
	b.fresh = batch{}
	err = b.deliver(b.failed)
	if err != nil && mayBlameMessage(err) {
		b.overtaken++
	}
	return b.settle(b.failed, err)
}

// settle handles the outcome of a message that had all events of the backlog.
func (b *backlog) settle(sent batch, err error) error {
	switch {
	case err == nil:
	case isRefusal(err) || b.overtaken == maxOvertaken:
		b.drop(sent, err)
	default:
		b.keep(sent)
		return err
	}
	b.keep(batch{})
	return nil
}

// keep replaces the whole backlog with unsent, which becomes the failed batch.
func (b *backlog) keep(unsent batch) {
	// The failed batch has changed, so its earlier failures do not count.
	if unsent.count != b.failed.count {
		b.overtaken = 0
	}
	b.failed = unsent
	b.fresh = batch{}
}

// mayBlameMessage reports whether the content of a message can be the cause of err.
func mayBlameMessage(err error) bool { return !isUnavailable(err) && !errors.Is(err, context.Canceled) }
