package node

import (
	"cmp"
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// drainView describes the view of the draining node n1: where the process web runs, and what the Master n2 is
// doing.
type drainView struct {
	state       cluster.State // The default is OPERATION.
	here, there process.State
	// busy means that the Master is starting some process, and owes that a start of web is pending.
	busy, owes bool
}

func (d drainView) view() *cluster.View {
	web := process.Namespec{Group: "web", Process: "web"}
	p := &cluster.ProcessView{Namespec: web, State: max(d.here, d.there), Infos: []cluster.ProcessAt{
		{Identifier: "n1", Info: &cluster.ProcessInfo{State: d.here}},
		{Identifier: "n2", Info: &cluster.ProcessInfo{State: d.there}},
	}}
	app := &cluster.ApplicationView{Name: "web", Processes: []*cluster.ProcessView{p}}
	app.Rules.Managed = true
	v := &cluster.View{Applications: []*cluster.ApplicationView{app}}
	for _, id := range []string{"n1", "n2"} {
		v.Instances = append(v.Instances, &cluster.InstanceView{
			Identity: cluster.Identity{Identifier: id},
			State:    cluster.InstanceRunning,
		})
	}
	v.Self = v.Instances[0]
	v.Self.Modes.State, v.Self.Modes.Master = cmp.Or(d.state, cluster.Operation), "n2"
	master := &v.Instances[1].Modes
	if master.Starting = d.busy || d.owes; d.owes {
		master.PendingStarts = []process.Namespec{web}
	}
	return v
}

// TestDrained checks that a drain waits while processes move away from the node, but not for unrelated
// activity.
func TestDrained(t *testing.T) {
	const starting, running, conflict = process.Starting, process.Running, cluster.Conciliation
	for name, tt := range map[string]struct {
		views []drainView // The views arrive one second apart.
		want  error
		after time.Duration
	}{
		"nothing to do":               {[]drainView{{}}, nil, 0},
		"a conflict elsewhere":        {[]drainView{{state: conflict}}, nil, 0},
		"a long start elsewhere":      {[]drainView{{busy: true}}, nil, orderTransitTime},
		"a start elsewhere that ends": {[]drainView{{busy: true}, {}}, nil, time.Second},
		"an order was on its way": {
			[]drainView{{busy: true}, {busy: true, here: starting}},
			context.DeadlineExceeded,
			time.Minute,
		},
		"no cluster":      {[]drainView{{state: cluster.Synchronization}}, ErrNoMaster, 0},
		"nobody moves it": {[]drainView{{here: running}}, context.DeadlineExceeded, time.Minute},
		"a move, and a long start beside it": {
			[]drainView{{here: running}, {there: running, busy: true}},
			nil,
			time.Second + orderTransitTime,
		},
		"an election, then a move in spite of a conflict": {
			[]drainView{
				{state: cluster.Election},
				{state: conflict, here: running},
				{state: conflict, owes: true},
				{state: conflict, busy: true, there: starting},
				{state: conflict, there: running},
			},
			nil,
			4 * time.Second,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				views, began := make(chan *cluster.View, len(tt.views)), time.Now()
				for i, d := range tt.views {
					time.AfterFunc(time.Duration(i)*time.Second, func() { views <- d.view() })
				}
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				if err := WaitLocalDrain(ctx, views); !errors.Is(err, tt.want) || time.Since(began) != tt.after {
					t.Errorf("%v after %s, want %v after %s", err, time.Since(began), tt.want, tt.after)
				}
			})
		})
	}
}
