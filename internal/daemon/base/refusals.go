package base

import (
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/history"
)

// refusalCounters limit the records of refused requests. Callers who have logged in have a counter of their own, so
// that a flood of wrong logins does not hide which calls a known user has tried.
type refusalCounters struct {
	strangers, users *history.RefusalCounter
}

func newRefusalCounters(write func(summary history.Record)) refusalCounters {
	return refusalCounters{
		strangers: history.NewRefusalCounter("request", write),
		users:     history.NewRefusalCounter("call", write),
	}
}

func (c refusalCounters) counterFor(by caller.Caller) *history.RefusalCounter {
	if by.Role == "" {
		return c.strangers
	}
	return c.users
}

// FlushRefusals records the refusals that have only been counted so far. A part calls it before it closes a store.
func (b *Base) FlushRefusals() {
	b.refusals.strangers.Flush()
	b.refusals.users.Flush()
}
