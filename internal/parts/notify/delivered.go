package notify

import (
	"errors"
	"io/fs"
	"maps"
	"sync"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// stateFile keeps what each receiver knows.
const stateFile = "notify.json"

// delivered is what receivers know, by their names. It is on disk, so that the next daemon goes on from there.
type delivered struct {
	base *base.Base

	mu    sync.Mutex
	state state
}

type state struct {
	Told   map[string]int               `json:"told"`   // the number of the last record that was looked at
	Alarms map[string]map[string]string `json:"alarms"` // by process: what was told of it last, until it runs again; missing in files of earlier releases

	// Problems has the result of tracker.reported for the events conflict and problem. Earlier releases lack it.
	Problems map[string]map[string]string `json:"problems"`
}

// open reads what receivers know.
func (d *delivered) open(b *base.Base, receivers []config.Notify) {
	d.base = b
	if len(receivers) == 0 {
		return
	}
	if err := b.State.Load(stateFile, &d.state); err != nil && !errors.Is(err, fs.ErrNotExist) {
		b.Log.Warn("what was told before is not known", "error", err)
	}
	d.keepOnly(receivers)
}

// keepOnly forgets all other receivers. A new one is told of what happens from now on, also by a later daemon. No receiver is served meanwhile.
func (d *delivered) keepOnly(receivers []config.Notify) {
	before := d.state
	d.state = state{Told: map[string]int{}, Alarms: map[string]map[string]string{}, Problems: before.Problems}
	maps.DeleteFunc(d.state.Problems, func(event string, _ map[string]string) bool {
		return !isWatched(receivers, event)
	})
	for _, n := range receivers {
		told, known := before.Told[n.Name]
		if last := d.base.History.Last(); !known || told > last { // the history was lost
			told = last
		}
		d.state.Told[n.Name], d.state.Alarms[n.Name] = told, before.Alarms[n.Name]
	}
	if !maps.Equal(before.Told, d.state.Told) {
		d.save()
	}
}

// to returns what a receiver knows: up to which record, and of which processes it was told.
func (d *delivered) to(name string) (last int, alarms map[string]string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	alarms = map[string]string{}
	maps.Copy(alarms, d.state.Alarms[name])
	return d.state.Told[name], alarms
}

// keep notes that a receiver knows all up to a record. Without a message, it is written only if an alarm is over.
func (d *delivered) keep(name string, last int, alarms map[string]string, sent bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.state.Told[name] = last
	if !sent && maps.Equal(d.state.Alarms[name], alarms) {
		return
	}
	d.state.Alarms[name] = maps.Clone(alarms)
	d.save()
}

// problems returns the problems that were reported for an event and still exist.
func (d *delivered) problems(event string) map[string]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state.Problems[event]
}

// keepProblems stores the reported problems of an event if they have changed. It takes ownership of the map.
func (d *delivered) keepProblems(event string, reported map[string]string) {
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

func (d *delivered) save() {
	d.base.State.Keep(stateFile, d.state)
}
