package balena

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/rest/device"
)

// mutexTimeout is how long an operation waits for another one on the same application, as the balena supervisor does.
const mutexTimeout = 10 * time.Second

// appMutex lets one operation at a time work on an application.
type appMutex struct {
	mu   sync.Mutex
	busy map[string]chan struct{} // closed when the operation ends
}

// lock waits until no operation works on any of the applications. The error is a *device.Locked when that takes too long, or that of ctx.
func (m *appMutex) lock(ctx context.Context, apps []string) (unlock func(), err error) {
	apps = slices.Sorted(slices.Values(apps)) // in one order for all, so that no two wait for each other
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
			other := m.try(app)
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

// try locks one application, or returns what is closed when it may be free.
func (m *appMutex) try(app string) <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if other := m.busy[app]; other != nil {
		return other
	}
	m.busy[app] = make(chan struct{})
	return nil
}
