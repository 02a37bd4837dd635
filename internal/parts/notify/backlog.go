package notify

import (
	"context"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/history"
)

// maxEvents is how many records a message has at most. The others are counted.
const maxEvents = 50

// batch is what one message tells.
type batch struct {
	records []history.Record // the first ones
	count   int              // of all
}

// add puts refusals behind all other records, so that a stranger cannot push a failure out of the message.
func (b *batch) add(r history.Record) {
	b.count++
	at := len(b.records)
	for r.Kind != history.Refused && at > 0 && b.records[at-1].Kind == history.Refused {
		at--
	}
	if at < maxEvents {
		b.records = slices.Insert(b.records, at, r)
		b.records = b.records[:min(len(b.records), maxEvents)]
	}
}

// followedBy returns both as one.
func (b batch) followedBy(later batch) batch {
	all := batch{records: slices.Clone(b.records), count: b.count + later.count - len(later.records)}
	for _, r := range later.records {
		all.add(r)
	}
	return all
}

// backlog is what a receiver does not know yet.
type backlog struct {
	failed batch // was sent, and did not arrive
	fresh  batch // came since

	deliver func(batch) error
	drop    func(batch, error) // is told of what will never arrive
}

func (b *backlog) empty() bool { return b.failed.count+b.fresh.count == 0 }

// send tries to deliver all in one message. The error means that it is to be tried again. A message that the receiver refuses while it takes others is
// dropped, so that it does not hold them up.
func (b *backlog) send() error {
	all := b.failed.followedBy(b.fresh)
	err := b.deliver(all)
	switch {
	case err == nil:
	case b.failed.count == 0 || b.fresh.count == 0:
		if !refused(err) {
			b.failed, b.fresh = all, batch{}
			return err
		}
		b.drop(all, err)
	case b.deliver(b.fresh) != nil:
		b.failed, b.fresh = all, batch{}
		return err
	default:
		b.fresh = batch{}
		switch err := b.deliver(b.failed); {
		case errors.Is(err, context.Canceled):
			return err
		case err != nil:
			b.drop(b.failed, err)
		}
	}
	b.failed, b.fresh = batch{}, batch{}
	return nil
}
