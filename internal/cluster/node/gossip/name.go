package gossip

import (
	"cmp"
	"sync/atomic"
	"time"
)

const (
	// During a name conflict, this node exchanges state with its peers every namePause. The conflict ends when
	// no peer has reported the other host for nameTimeout.
	namePause, nameTimeout = time.Second, 5 * time.Second
)

// nameConflictState tracks whether another host uses this node's name.
type nameConflictState struct {
	isTaken    atomic.Bool // isTaken is true while the other host owns the name.
	lastSeenAt time.Time   // lastSeenAt is when a peer last reported the other host.
}

// handleNameConflict handles another host that uses this node's name. The node that started first keeps the
// name.
func (l *loop) handleNameConflict(other member) {
	if !isLaterEpoch(l.cfg.Log.Epoch, other.meta.Epoch) {
		return
	}
	l.conflict.lastSeenAt = time.Now()
	if !l.conflict.isTaken.Swap(true) {
		l.notify(NameTaken{Here: l.cfg.Advertise.String(), There: other.addr})
		time.AfterFunc(namePause, func() { l.inbox.put(checkName{}) })
	}
}

func (l *loop) checkName() {
	if time.Since(l.conflict.lastSeenAt) >= nameTimeout {
		l.conflict.isTaken.Store(false)
		l.notify(NameFree{})
		return
	}
	l.exchangeState()
	time.AfterFunc(namePause, func() { l.inbox.put(checkName{}) })
}

// isLaterEpoch reports whether epoch a started after epoch b. Epochs are Unix nanoseconds in hexadecimal. An
// epoch with fewer digits lies before 2006 and comes from a clock that was not set yet, so it counts as later.
func isLaterEpoch(a, b string) bool { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) > 0 }
