package node

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// TestMoved checks that a drain waits for processes that can move, but not for processes that must stay.
func TestMoved(t *testing.T) {
	const starting, running = process.Starting, process.Running
	for name, tt := range map[string]struct {
		views []drainView // The views arrive one second apart.
		want  error
		after time.Duration
	}{
		"nothing to do":             {[]drainView{{}}, nil, 0},
		"no other node can take it": {[]drainView{{here: running}}, nil, orderTransitTime},
		"a move": {
			[]drainView{{here: running, busy: true}, {owes: true}, {there: starting, busy: true}, {there: running}},
			nil,
			3 * time.Second,
		},
		"no cluster": {[]drainView{{state: cluster.Synchronization}}, ErrNoMaster, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				views, began := make(chan *cluster.View, len(tt.views)), time.Now()
				for i, d := range tt.views {
					time.AfterFunc(time.Duration(i)*time.Second, func() { views <- d.view() })
				}
				if err := WaitDrain(t.Context(), views, "n1"); !errors.Is(err, tt.want) || time.Since(began) != tt.after {
					t.Errorf("%v after %s, want %v after %s", err, time.Since(began), tt.want, tt.after)
				}
			})
		})
	}
}
