package balena

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/rest/device"
)

// mutexTimeout is how long an operation waits for another operation on the same application. The balena
// supervisor uses the same value.
const mutexTimeout = 10 * time.Second

// appMutex lets one operation at a time work on an application.
type appMutex struct {
	mu sync.Mutex
	// busy has a channel for each locked application, which is closed when the operation ends.
	busy map[string]chan struct{}
}

// lock locks all the applications. It returns a *device.Locked error after mutexTimeout, or the error of ctx.
func (m *appMutex) lock(ctx context.Context, apps []string) (unlock func(), err error) {
	// Locking in sorted order prevents deadlocks.
	apps = slices.Sorted(slices.Values(apps))
	deadline := time.NewTimer(mutexTimeout)
	defer deadline.Stop()
	var locked []string
	unlock = func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		for _, app := range locked {
			close(m.busy[app])
			delete(m.busy, app)
		}
		locked = nil
	}
	for _, app := range slices.Compact(apps) {
		for {
			other := m.tryLock(app)
			if other == nil {
				locked = append(locked, app)
				break
			}
			select {
			case <-other:
				continue
			case <-deadline.C:
				err = &device.Locked{Text: "another operation on " + app + " has not ended"}
			case <-ctx.Done():
				err = ctx.Err()
			}
			unlock()
			return nil, err
		}
	}
	return unlock, nil
}

// tryLock locks one application and returns nil. If the application is busy, it returns a channel that is
// closed on unlock.
func (m *appMutex) tryLock(app string) <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if other := m.busy[app]; other != nil {
		return other
	}
	m.busy[app] = make(chan struct{})
	return nil
}
