package clustertest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/planttest"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// TestSimulationSteadyLoad holds a load for a day, or for 12 minutes with -short, and measures the cores while it lasts.
// Sizes vary with the moment, so it compares the median of each in the second half with its peak in the first.
func TestSimulationSteadyLoad(t *testing.T) {
	t.Parallel()
	rounds, period := 72, 20*time.Minute
	if testing.Short() || storytest.IsBrief() {
		rounds, period = 8, 90*time.Second
	}
	s := newSteadyLoad(*first)
	defer s.killRoutines()
	for range rounds {
		s.playRound(period)
		if s.Violation != "" {
			t.Fatalf("-first %d: %s", *first, s.Violation)
		}
	}
	half := len(s.samples) / 2
	for _, field := range slices.Sorted(maps.Keys(s.samples[len(s.samples)-1])) {
		var sizes []int
		for _, sample := range s.samples {
			sizes = append(sizes, sample[field])
		}
		slices.Sort(sizes[half:])
		if early, late := slices.Max(sizes[:half]), sizes[half+half/2]; late > early {
			t.Errorf("-first %d: %s grows from %d to %d entries", *first, field, early, late)
		}
	}
	t.Logf("%d restarts, %d updates and %d apps in %s", s.restarts, s.updates, len(s.undeployed), s.now)
}

// TestPlantedInSteadyLoad is like TestPlanted, for leaks.
func TestPlantedInSteadyLoad(t *testing.T) {
	planttest.Find(t, []planttest.Bug{
		{
			Fault:   "facts are dropped only while the cluster is quiet",
			File:    "internal/cluster/facts.go",
			Fix:     "if old >= minFacts {",
			Without: "if old >= minFacts && old == len(c.facts)-minFacts {",
			Test:    "TestSimulationSteadyLoad", Violation: "facts grows",
		},
		{
			Fault:   "the witnesses of a migration outlast their app",
			File:    "internal/apps/rollout/migrations.go",
			Fix:     " || c.rollouts[w.subject].Phase.Ended()",
			Without: "",
			Test:    "TestSimulationSteadyLoad", Violation: "witnessed grows",
		},
	})
}

// steadyLoad is a cluster of three nodes in which workers restart, jobs run and groups get new names without a pause.
// Each round adds the whole life of an app with a new name.
type steadyLoad struct {
	*appStory
	restarts, updates int
	undeployed        map[rollout.Subject]bool
	samples           []map[string]int
}

func newSteadyLoad(seed uint64) *steadyLoad {
	cfg := replicaConfig(seed, 3, nil)
	cfg.Programs = []Program{
		{Group: "queue", Name: "worker", ExitsAfter: time.Second / 2},
		{Group: "cron", Name: "report", ExitsAfter: 2 * time.Second, Every: 10 * time.Second},
	}
	w := New(cfg)
	w.Quiet()
	story := &storytest.Choices{Seed: seed}
	s := &steadyLoad{
		appStory:   newAppStory(w, story.Begin(rand.New(rand.NewPCG(seed, 17)))),
		undeployed: map[rollout.Subject]bool{},
	}
	for _, n := range w.nodes {
		s.restartWorker(n)
		s.renameGroup(n)
	}
	return s
}

// restartWorker starts the node's worker once a second.
func (s *steadyLoad) restartWorker(n *Node) {
	s.after(time.Second, func() {
		s.restarts++
		n.launch(n.find(process.ParseNamespec("queue:worker")))
		s.restartWorker(n)
	})
}

// renameGroup keeps replacing a group of the node by one with a new name.
func (s *steadyLoad) renameGroup(n *Node) {
	s.after(10*time.Second, func() {
		s.updates++
		p := &Program{Group: fmt.Sprint("group", s.updates), Name: "main"}
		ch := &child{prog: p, info: n.initialInfo(p)}
		n.procs = append(n.procs, ch)
		n.reportChild(ch)
		n.StartLocal(ch.info.Namespec().String())
		s.after(20*time.Second, func() {
			ch.isLeaving = true
			n.StopLocal(ch.info.Namespec().String())
			s.renameGroup(n)
		})
	})
}

func (s *steadyLoad) playRound(period time.Duration) {
	s.subject = rollout.NewSubject(rollout.App, fmt.Sprint("review", len(s.undeployed)))
	s.model = newAppModel()
	s.actors = []*routine{newRoutine(s.World, s.useApp)}
	for end := s.now + period; s.runNextEvent(end); {
		s.pollRoutines()
	}
	if !s.undeployed[s.subject] {
		s.violate("%s is not undeployed after %s", s.subject, period)
	}
	s.measure()
}

// useApp deploys an app, scales it, replaces its program by one with another name, and undeploys it.
func (s *steadyLoad) useApp(r *routine) {
	r.sleep(20 * time.Second)
	for _, name := range []string{"web", "www"} {
		p := process.ReplicatedProgram{Group: s.subject.Name(), Program: name}
		p.Count = 3
		p.HasAutoPort = true
		version := rollout.Version{Sum: p.Name().String()}
		s.versions[version.Sum] = &appVersion{programs: []process.ReplicatedProgram{p}}
		s.complete(r, rollout.Request{To: version, Migrator: "n2", IsAllAtOnce: s.model.inUse.Number == 0})
		scale := cluster.Scale{Counts: []cluster.ReplicaCount{{Program: p.Name(), Count: 4}}}
		if err := s.pickDriver().ask(r, scale); err != nil {
			s.violate("%+v fails: %v", scale, err)
		}
		r.sleep(restTime)
	}
	s.complete(r, rollout.Request{ReusesVersion: true, IsAllAtOnce: true, IsFinal: true})
	s.undeployed[s.subject] = true
}

// complete carries out a roll-out of the round's app.
func (s *steadyLoad) complete(r *routine, request rollout.Request) {
	request.Subject = s.subject
	request.Soak = rolloutSoak
	request.Parallel = 1
	s.round = appRound{}
	master := s.drivers[s.Node(s.drivers[0].master).index]
	if err := s.begin(master, request); err != nil {
		s.violate("the roll-out is refused: %v", err)
	}
	r.await(func() bool { return s.round.isDone && !slices.ContainsFunc(s.drivers, (*appDriver).isBusy) })
	s.model = s.model.after(&master.latest)
	s.measure()
}

func (s *steadyLoad) measure() {
	var cores []any
	for _, d := range s.drivers {
		cores = append(cores, d.core, d.rollouts)
	}
	s.samples = append(s.samples, measureSizes(cores, s.isRecordOfRemoval))
}

// isRecordOfRemoval reports whether an entry records an undeploy. It stays, so that no returning node revives the app.
func (s *steadyLoad) isRecordOfRemoval(field string, key, value reflect.Value) bool {
	switch field {
	case "rollout.Core.rollouts", "rollout.Core.inventories", "rollout.Core.reports[]", "rollout.Update.Reports",
		"rollout.Core.stamps", "rollout.Saved.stamps", "rollout.Saved.Inventories":
		return s.undeployed[rollout.Subject(key.String())]
	case "rollout.Update.Rollouts", "rollout.Saved.Rollouts":
		return s.undeployed[rollout.Subject(value.FieldByName("Subject").String())]
	case "settings.Set.byApplication":
		return value.Len() == 1 && value.MapKeys()[0].FieldByName("Kind").String() == string(settings.Reset)
	}
	return false
}
