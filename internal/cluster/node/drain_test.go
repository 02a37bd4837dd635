package node

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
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

func TestDrainWaitsForProcessThatHasAlreadyLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const startDuration = 3 * orderTransitTime
		views, began := make(chan *cluster.View, 2), time.Now()
		send := func(d drainView) {
			v := d.view()
			v.Self.Drain = &cluster.Drain{Held: []string{"web"}}
			views <- v
		}
		send(drainView{there: process.Starting, busy: true})
		time.AfterFunc(startDuration, func() { send(drainView{there: process.Running}) })
		if err := WaitDrain(t.Context(), views, "n1"); err != nil || time.Since(began) != startDuration {
			t.Errorf("got %v after %s, want success after %s", err, time.Since(began), startDuration)
		}
	})
}

func TestDrainNamesStickyAppThatIsStopped(t *testing.T) {
	self := cluster.Identity{Identifier: "n1", Nick: "n1"}
	cfg := cluster.Config{Self: "n1", Instances: []cluster.Identity{self}}
	cfg.Sync[rules.SyncStrict] = true
	cfg.Programs = []process.ReplicatedProgram{{Group: "shop", Program: "web"}}
	now := time.Now()
	core := cluster.New(now, cfg)
	core.Step(now, cluster.LocalTick{})
	claim := sticky.Claim{}.Next("n1", "a")
	for _, app := range []string{"shop", "undeployed"} {
		core.Step(now, cluster.LocalDataMark{App: app, Mark: sticky.Mark{Known: claim, Live: claim}})
	}
	views := make(chan *cluster.View, 1)
	views <- core.View()
	err := WaitDrain(t.Context(), views, "n1")
	if err == nil || !strings.Contains(err.Error(), "run supervisorctl data move shop NODE, and") {
		t.Errorf("got %v, want the command that moves shop", err)
	}
}

func TestDrainIgnoresOtherApplications(t *testing.T) {
	waits := map[string]func(context.Context, <-chan *cluster.View) error{
		"remote": func(ctx context.Context, views <-chan *cluster.View) error { return WaitDrain(ctx, views, "n1") },
		"local":  WaitLocalDrain,
	}
	for _, tt := range []struct {
		name, wait, job string
		view            drainView
		want            error
	}{
		{name: "a process that stays", wait: "remote", job: "index", view: drainView{here: process.Running}},
		{name: "a distribution", wait: "remote", job: "index", view: drainView{state: cluster.Distribution}},
		{name: "a local distribution", wait: "local", job: "index", view: drainView{state: cluster.Distribution}},
		{name: "a local start", wait: "local", job: "index"},
		{
			name: "its own application", wait: "remote", job: "web", view: drainView{here: process.Running},
			want: context.DeadlineExceeded,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v := tt.view.view()
				v.Starts = 1
				for _, n := range v.Instances {
					n.Modes.Starting = true
					n.Modes.Jobs = []string{tt.job}
				}
				views := make(chan *cluster.View, 1)
				views <- v
				ctx, cancel := context.WithTimeout(t.Context(), 2*orderTransitTime)
				defer cancel()
				if err := waits[tt.wait](ctx, views); !errors.Is(err, tt.want) {
					t.Errorf("got %v, want %v", err, tt.want)
				}
			})
		})
	}
}
