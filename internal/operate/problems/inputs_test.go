package problems

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

func TestMain(m *testing.M) { supervisortest.Main(m, nil) }

// fixedView is a scheduler that implements only View.
type fixedView struct {
	clusternode.Scheduler
	view *cluster.View
}

func (f fixedView) View() *cluster.View { return f.view }

func TestWhatOutdatesTheCheckOfTheConfiguration(t *testing.T) {
	const web = "[program:web]\ncommand=sleep 1000\nreplicas=2\nstartsecs=0\n"
	const worker = "[program:worker]\ncommand=sleep 1000\nautostart=false\nprocess_name=%(process_num)d\n"
	sup := supervisortest.New(t, web, nil)
	sup.Start()
	log, err := history.Open("", history.Limits{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	view := &cluster.View{Instances: []*cluster.InstanceView{{State: cluster.InstanceRunning}}}
	var rollouts []rollout.Rollout
	m := NewPart(Deps{
		Supervisor:   sup.Supervisor,
		Scheduler:    fixedView{view: view},
		LastRollouts: func() []rollout.Rollout { return rollouts },
	})
	checks := m.ownChecks()
	configuration := checks[slices.IndexFunc(checks, func(c check) bool { return c.inputs != nil })]

	ctx := t.Context()
	program, replica := process.ParseNamespec("web:web"), process.ParseNamespec("web:web_0")
	stage := func(programs string) error {
		sup.Configure(programs)
		return sup.Stage()
	}
	for _, step := range []struct {
		name     string
		do       func() error
		outdates bool
		fails    bool
	}{
		{name: "a placement", do: func() error { return sup.AddReplica(ctx, program, 0, 0) }},
		{name: "a start", do: func() error { return sup.StartReplica(ctx, replica) }},
		{name: "a stop and a removal", do: func() error {
			defer supervisortest.Until(t, "the replica is gone", func() bool { return len(sup.Processes()) == 0 })
			return sup.RemoveReplica(ctx, replica)
		}},
		{name: "the loss of a node", do: func() error { view.Instances[0].State = cluster.InstanceStopped; return nil }},
		{name: "a failed reread", outdates: true, fails: true, do: func() error { return stage("[program:bad]\n") }},
		{name: "a reread", outdates: true, do: func() error { return stage(web + "priority=1\n" + worker) }},
		{name: "an update", outdates: true, do: func() error { return sup.UpdateGroup(ctx, "web", func() {}) }},
		{name: "a new group", outdates: true, do: func() error { return sup.AddGroup(ctx, "worker") }},
		{name: "numprocs", outdates: true, do: func() error { _, _, err := sup.SetNumprocs(ctx, "worker", 2); return err }},
		{name: "a removed group", outdates: true, do: func() error { return sup.RemoveGroup(ctx, "worker") }},
		{name: "a roll-out", outdates: true, do: func() error { rollouts = make([]rollout.Rollout, 1); return nil }},
		{name: "its end", outdates: true, do: func() error { rollouts[0].Phase = rollout.Done; return nil }},
		{name: "a new node", outdates: true, do: func() error {
			view.Instances = append(view.Instances, &cluster.InstanceView{})
			return nil
		}},
	} {
		before := configuration.currentInputs(log)
		if err := step.do(); (err != nil) != step.fails {
			t.Fatalf("%s returned %v, want an error: %v", step.name, err, step.fails)
		}
		if got := configuration.currentInputs(log).outdates(before); got != step.outdates {
			t.Errorf("%s outdates the check: %v, want %v", step.name, got, step.outdates)
		}
	}
}

func TestScanRepeatsOnlyOutdatedChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, err := history.Open("", history.Limits{}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()
		var config configInputs
		var configRuns, otherRuns int
		count := func(runs *int) func(context.Context) []doctor.Problem {
			return func(context.Context) []doctor.Problem { *runs++; return nil }
		}
		s := newScanner(t.Context(), log, []check{
			{cost: costly, find: count(&configRuns), inputs: func() inputs { return inputs{config: config} }},
			{cost: costly, find: count(&otherRuns)},
		})
		expectRuns := func(after string, d depth, wantConfig, wantOther int) {
			t.Helper()
			configRuns, otherRuns = 0, 0
			s.scan(t.Context(), d)
			if configRuns != wantConfig || otherRuns != wantOther {
				t.Errorf("after %s, the checks ran %d and %d times, want %d and %d",
					after, configRuns, otherRuns, wantConfig, wantOther)
			}
		}
		expectRuns("the start", current, 1, 1)
		expectRuns("nothing", current, 0, 0)
		// The placement of a replica is a record of the kind Config.
		for _, kind := range []history.Kind{history.Process, history.Master, history.Config, history.Command} {
			log.Add(history.Record{Kind: kind})
			expectRuns("a record of the kind "+string(kind), current, 0, 1)
		}
		config.revision++
		expectRuns("a reread", current, 1, 0)
		expectRuns("a call of doctor", thorough, 1, 1)
		time.Sleep(scanInterval)
		expectRuns("the age limit", current, 1, 1)
	})
}
