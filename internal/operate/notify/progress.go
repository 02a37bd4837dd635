package notify

import (
	"errors"
	"io/fs"
	"maps"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config"
)

// stateFile stores how far each receiver has been notified.
const stateFile = "notify.json"

// progress tracks which records and alarms each receiver has been sent. It is persisted, so that a restarted
// daemon continues where the previous one stopped.
type progress struct {
	deps *Deps
	// inherited does not change after open.
	inherited map[string]inheritance

	mu    sync.Mutex
	state state
}

type state struct {
	// LastRecord has the ID of the last history record that was processed, by receiver name.
	LastRecord map[string]int `json:"told"`
	// Alarms has, by receiver and process, the last alarm that was sent, until the process recovers. Files of
	// earlier releases lack it.
	Alarms map[string]map[string]string `json:"alarms"`

	// Problems has the result of tracker.reported for the events conflict, degraded and problem. Files of earlier
	// releases lack it.
	Problems map[string]map[string]string `json:"problems"`

	// Ledgers has the ledgers by the result of receiverID. Files of earlier releases lack it.
	Ledgers map[string]ledger `json:"ledgers"`
}

// open loads the state file, unless there are no receivers.
func (d *progress) open(deps *Deps, receivers []config.Notify) {
	d.deps = deps
	if len(receivers) == 0 {
		return
	}
	if err := deps.State.Load(stateFile, &d.state); err != nil && !errors.Is(err, fs.ErrNotExist) {
		deps.Log.Warn("cannot read which notifications were already sent", "error", err)
	}
	d.inherited = inherit(d.state, time.Now())
	d.keepOnly(receivers)
}

// keepOnly forgets all receivers except the given ones. A new receiver starts at the current end of the
// history, and that position is saved. No receiver may be served during the call.
func (d *progress) keepOnly(receivers []config.Notify) {
	before := d.state
	d.state = state{
		LastRecord: map[string]int{},
		Alarms:     map[string]map[string]string{},
		Problems:   before.Problems,
		Ledgers:    map[string]ledger{},
	}
	maps.DeleteFunc(d.state.Problems, func(event string, _ map[string]string) bool {
		return event != config.NotifyDegraded && !isWatched(receivers, event)
	})
	for _, n := range receivers {
		position, known := before.LastRecord[n.Name]
		// A position beyond the last record means that the history was lost.
		if last := d.deps.History.Last(); !known || position > last {
			position = last
		}
		d.state.LastRecord[n.Name], d.state.Alarms[n.Name] = position, before.Alarms[n.Name]
		if id := receiverID(n); n.FollowsProblems {
			d.state.Ledgers[id] = before.Ledgers[id]
		}
	}
	if !maps.Equal(before.LastRecord, d.state.LastRecord) {
		d.save()
	}
}

// position returns the ID of the last record processed for a receiver, and a copy of its active alarms.
func (d *progress) position(name string) (last int, alarms map[string]string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	alarms = map[string]string{}
	maps.Copy(alarms, d.state.Alarms[name])
	return d.state.LastRecord[name], alarms
}

// advance records that a receiver is up to date until record last. It writes the state file only if a message
// was sent or the alarms have changed.
func (d *progress) advance(name string, last int, alarms map[string]string, sent bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.state.LastRecord[name] = last
	if !sent && maps.Equal(d.state.Alarms[name], alarms) {
		return
	}
	d.state.Alarms[name] = maps.Clone(alarms)
	d.save()
}

// ledger returns the stored ledger of a receiver, which must not be modified.
func (d *progress) ledger(id string) ledger {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state.Ledgers[id]
}

// keepLedger records that a receiver is up to date until record last. It takes ownership of the ledger, and writes the
// state file only if the ledger has changed.
func (d *progress) keepLedger(n config.Notify, sent ledger, last int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.state.LastRecord[n.Name] = last
	if id := receiverID(n); !sent.equal(d.state.Ledgers[id]) {
		d.state.Ledgers[id] = sent
		delete(d.state.Alarms, n.Name)
		d.save()
	}
}

// problems returns the problems that were reported for an event and still exist.
func (d *progress) problems(event string) map[string]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state.Problems[event]
}

// keepProblems stores the reported problems of an event if they have changed. It takes ownership of the map.
func (d *progress) keepProblems(event string, reported map[string]string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if maps.Equal(d.state.Problems[event], reported) {
		return
	}
	if d.state.Problems == nil {
		d.state.Problems = map[string]map[string]string{}
	}
	d.state.Problems[event] = reported
	d.save()
}

func (d *progress) save() {
	d.deps.State.KeepTransient(stateFile, d.state)
}
