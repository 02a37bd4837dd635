package balena

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/frontend/edge/balena/lock"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/supervisor"
)

const (
	// firstRetry is the delay after the first failed update. The delay doubles with each further failure.
	firstRetry = 500 * time.Millisecond
	// maxRetry limits the retry delay if update_poll_interval is not set.
	maxRetry = 15 * time.Minute
)

// updater applies changes of the configuration files. It performs one update run at a time, group by group.
type updater struct {
	d      *Device
	worker *heartbeat.Worker
	wake   chan struct{}
	// watch returns a channel that signals changes of the update locks until end is called.
	watch func(apps []lock.App) (news <-chan struct{}, end func(), err error)

	// mu guards the pending request: the four fields below.
	mu          sync.Mutex
	isRequested bool
	force       bool
	cancel      bool
	// staleGroups are the groups whose processes need a restart to get a new API key.
	staleGroups map[string]bool

	published atomic.Pointer[updateStatus]

	// Only the goroutine of run uses the remaining fields.
	// failures counts the consecutive update runs that left work undone.
	failures int

	// unfinished is true if the last run that read the configuration files left work undone.
	unfinished bool
	// pending has the groups that the last run could not update: true if the group was locked, false if it
	// failed.
	pending map[string]bool
	// wasRunning has, for each group that an update stopped and has not restored yet, the processes that were
	// running.
	wasRunning map[string][]supervisor.Process
}

// updateStatus is a snapshot of the updater's state for other goroutines.
type updateStatus struct {
	running bool
	// startedAt is when the current update run began.
	startedAt time.Time
	// stopTimeout is how long the current run may take to stop processes, according to stopwaitsecs.
	stopTimeout time.Duration
	// failed is true if the last update run did not apply everything.
	failed bool
	// willRetry is true if another run will retry the groups that were not updated.
	willRetry bool
}

func newUpdater(d *Device) *updater {
	u := &updater{
		d:           d,
		worker:      d.cfg.Workers.Add("ConfigUpdater"),
		wake:        make(chan struct{}, 1),
		staleGroups: map[string]bool{},
		pending:     map[string]bool{},
		wasRunning:  map[string][]supervisor.Process{},
	}
	u.published.Store(&updateStatus{})
	u.watch = func(apps []lock.App) (<-chan struct{}, func(), error) {
		w, err := d.locks.Watch(apps...)
		if err != nil {
			return nil, nil, err
		}
		return w.C, w.Close, nil
	}
	return u
}

func (u *updater) status() updateStatus { return *u.published.Load() }

// Update implements device.Device. A request that arrives during an update run is carried out afterwards.
// cancel discards pending requests and ends the wait for locks; if force is also set, a new run follows.
func (d *Device) Update(force, cancel bool) {
	u := d.update
	u.mu.Lock()
	if cancel {
		u.isRequested = false
		u.force = false
		u.cancel = true
	}
	if force || !cancel {
		u.isRequested = true
		u.force = u.force || force
	}
	u.mu.Unlock()
	u.kick()
}

// markStale schedules a restart of a group's processes for the next update run. Without update_poll_interval,
// it triggers that run at once.
func (u *updater) markStale(group string) {
	u.mu.Lock()
	u.staleGroups[group] = true
	u.mu.Unlock()
	if u.d.options.UpdatePollInterval == 0 {
		u.kick()
	}
}

func (u *updater) kick() {
	wakeup.Send(u.wake)
}

// run performs updates until ctx ends. An update is triggered by a request, by update_poll_interval, by the
// retry timer, or by the release of a lock.
func (u *updater) run(ctx context.Context) {
	poll := make(<-chan time.Time)
	if interval := u.d.options.UpdatePollInterval; interval > 0 {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		poll = ticker.C
	}
	u.worker.Set(heartbeat.Initialized)
	for ctx.Err() == nil {
		retry, locks, end := u.retryTriggers()
		var readFiles bool
		select {
		case <-ctx.Done():
		case <-u.wake:
		case <-poll:
			readFiles = true
		case <-retry:
			readFiles = u.unfinished
		case <-locks:
			readFiles = u.unfinished && u.isAnyLockReleased()
		}
		end()
		u.mu.Lock()
		// No update is in progress here, so canceling only discards the pending retry.
		if u.cancel {
			clear(u.pending)
			u.failures = 0
			u.unfinished = false
			u.cancel = false
			readFiles = false
			u.published.Store(&updateStatus{failed: u.status().failed})
		}
		readFiles, force := readFiles || u.isRequested, u.force
		u.isRequested = false
		u.force = false
		restarts := len(u.staleGroups) > 0
		u.mu.Unlock()
		if (readFiles || restarts) && ctx.Err() == nil {
			u.runOnce(ctx, readFiles, force)
		}
	}
}

// retryTriggers returns the retry timer and a channel for lock changes, or nil channels if no group is pending.
// The caller must call end after waiting.
func (u *updater) retryTriggers() (retry <-chan time.Time, locks <-chan struct{}, end func()) {
	if len(u.pending) == 0 {
		return nil, nil, func() {}
	}
	delay := retryDelay(u.failures, u.d.options.UpdatePollInterval)
	news, unwatch, err := u.watch(u.pendingApps())
	if err != nil {
		u.d.log.Warn("cannot watch the update locks", "error", err)
		unwatch = func() {}
	} else if u.isAnyLockReleased() { // The lock was released before the watch began.
		delay = min(delay, firstRetry)
	}
	timer := time.NewTimer(delay)
	return timer.C, news, func() { timer.Stop(); unwatch() }
}

// retryDelay returns the delay after a number of consecutive failures. It doubles up to update_poll_interval.
func retryDelay(failures int, interval time.Duration) time.Duration {
	if interval == 0 {
		interval = maxRetry
	}
	return min(firstRetry<<min(failures-1, 20), interval)
}

// pendingApps returns the groups that wait for a retry, in the form that package lock needs.
func (u *updater) pendingApps() (apps []lock.App) {
	for _, name := range slices.Sorted(maps.Keys(u.pending)) {
		app := lock.App{Name: name}
		if g, err := u.d.sup.Group(name); err == nil {
			app = lockOf(g)
		}
		apps = append(apps, app)
	}
	return apps
}

// isAnyLockReleased reports whether a group that was blocked by its lock is free again. Groups that failed for
// another reason wait for the retry timer.
func (u *updater) isAnyLockReleased() bool {
	return slices.ContainsFunc(u.pendingApps(), func(app lock.App) bool {
		return u.pending[app.Name] && u.d.locks.Held(app) == nil
	})
}

// runOnce performs one update run. It restarts the groups with an old API key, and applies the configuration if
// readFiles is true.
func (u *updater) runOnce(ctx context.Context, readFiles, force bool) {
	u.published.Store(&updateStatus{
		running:   true,
		startedAt: time.Now(),
		failed:    u.status().failed,
		willRetry: len(u.pending) > 0,
	})
	// The run counts as failed if it panics.
	failed := true
	defer func() { u.published.Store(&updateStatus{failed: failed, willRetry: len(u.pending) > 0}) }()
	clear(u.pending)
	err := u.restartStaleGroups(ctx, force)
	if readFiles {
		before := len(u.pending)
		err = errors.Join(err, u.apply(ctx, force))
		u.unfinished = len(u.pending) > before
	}
	if len(u.pending) > 0 {
		u.failures++
	} else {
		u.failures = 0
	}
	failed = err != nil
}

// isCanceled reports whether a client has canceled the current update run.
func (u *updater) isCanceled() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.cancel
}
