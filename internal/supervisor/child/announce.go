package child

import (
	"context"
	"sync"
	"time"
)

// announceTimeout is how long readers wait for an announced change, counted from the announcement. So an actor that
// hangs delays them only briefly, and only once.
const announceTimeout = time.Second

// announcements tracks the actors that have reported a change to their callbacks, but whose Info does not show the
// change yet. During that gap, any node of the cluster can respond to a start request while Info still shows the old
// state.
type announcements struct {
	mu   sync.Mutex
	open map[*Actor]announcement
}

type announcement struct {
	at time.Time
	// published is closed when Info shows the change. It is nil until a reader waits.
	published chan struct{}
}

// announce must precede a callback that reports a change. Only mailbox jobs may call it.
func (a *Actor) announce() {
	if a.hasAnnounced {
		return
	}
	a.hasAnnounced = true
	all := &a.cfg.announcements
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.open == nil {
		all.open = map[*Actor]announcement{}
	}
	all.open[a] = announcement{at: time.Now()}
}

// endAnnouncement releases the readers that wait for the actor. Only mailbox jobs may call it.
func (a *Actor) endAnnouncement() {
	if !a.hasAnnounced {
		return
	}
	a.hasAnnounced = false
	all := &a.cfg.announcements
	all.mu.Lock()
	defer all.mu.Unlock()
	if published := all.open[a].published; published != nil {
		close(published)
	}
	delete(all.open, a)
}

// AwaitAnnounced waits until Info shows every change that an actor has reported to Config.Notify, Config.Health or
// Config.RunChanged so far. It gives up on an actor after announceTimeout, and on all when ctx ends.
func (s *Shared) AwaitAnnounced(ctx context.Context) {
	for _, one := range s.announcements.listRecent() {
		select {
		case <-one.published:
		case <-time.After(time.Until(one.at.Add(announceTimeout))):
		case <-ctx.Done():
			return
		}
	}
}

// listRecent returns the announcements for which a reader should wait.
func (all *announcements) listRecent() (recent []announcement) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for a, one := range all.open {
		if time.Since(one.at) >= announceTimeout {
			continue
		}
		if one.published == nil {
			one.published = make(chan struct{})
			all.open[a] = one
		}
		recent = append(recent, one)
	}
	return recent
}
