package dashboard

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

// Applying a standalone supervisor's changes one by one yields the same View as a full rescan, and skips no
// state.
func TestAlone(t *testing.T) {
	d := newAlone(t,
		"[group:g]\nprograms=a,b\n[program:a]\ncommand=PLAY idle\nstartsecs=0\n[program:b]\ncommand=PLAY idle\nautostart=false\nstartsecs=0\n"+
			"[program:c]\ncommand=PLAY idle\nnumprocs=3\nprocess_name=c_%(process_num)d\nstartsecs=0\n")
	d.shows("g:a", "RUNNING")
	d.shows("c:c_2", "RUNNING")
	for range 3 {
		for _, do := range []string{"stop", "start"} {
			if job := d.done(fmt.Sprintf(`{"action":%q,"target":"c:c_1"}`, do)); job.State != "done" {
				t.Fatalf("%+v", job)
			}
		}
	}
	d.done(`{"action":"start","target":"g:b"}`)
	d.shows("g:b", "RUNNING")
	supervisortest.Until(t, "the View is that of everything", func() bool {
		return reflect.DeepEqual(d.current().Applications, d.standaloneView(nil).Applications)
	})
	var texts []string
	for _, m := range d.Snapshot().Moments {
		if m.Kind == "process" && m.Process == "c:c_1" {
			texts = append(texts, strings.Fields(m.Text)[2])
		}
	}
	round := []string{"STOPPING", "STOPPED", "STARTING", "RUNNING"}
	if want := slices.Concat(round, round, round); !slices.Equal(texts[max(0, len(texts)-len(want)):], want) {
		t.Errorf("the timeline has %q", texts)
	}
}

// A change replaces only the affected process objects. A change of an unknown process forces a full rescan.
func TestHeard(t *testing.T) {
	d := newAlone(t,
		"[program:a]\ncommand=PLAY idle\nautostart=false\n[program:b]\ncommand=PLAY idle\nautostart=false\n")
	before := d.current()
	a := process.Info{Group: "a", Name: "a", State: process.Running, PID: 7}
	v, ok := d.viewWithChanges(before, []process.Info{a})
	if !ok || v.Applications[0].Processes[0].State != process.Running ||
		v.Applications[0].State != cluster.ApplicationRunning {
		t.Fatalf("%v %+v", ok, v)
	}
	if v.Applications[1] != before.Applications[1] || before.Applications[0].Processes[0].State != process.Stopped {
		t.Error("more has changed than was told")
	}
	if _, ok := d.viewWithChanges(before, []process.Info{{Group: "c", Name: "c"}}); ok {
		t.Error("a process is shown that is not there")
	}
	alone := Dashboard{queue: changeQueue{wake: make(chan struct{}, 1)}}
	alone.HandleEvent(event.ProcessLog{})
	alone.HandleEvent(event.Tick{})
	if len(alone.queue.wake) > 0 {
		t.Error("it wakes up for what does not show")
	}
	for range 2 * maxQueuedChanges {
		alone.HandleEvent(event.StateChanged{Change: process.Change{Info: a}})
	}
	<-alone.queue.wake
	alone.HandleEvent(event.StateChanged{Change: process.Change{Info: a}})
	if len(alone.queue.wake) > 0 {
		t.Error("it is woken up for each of many")
	}
	if changes, reset := alone.queue.take(); len(changes) > 0 || !reset {
		t.Errorf("%d changes wait, anew %v", len(changes), reset)
	}
	alone.HandleEvent(event.GroupAdded{Group: "c"})
	if changes, reset := alone.queue.take(); len(changes) > 0 || !reset {
		t.Errorf("%d changes wait, anew %v", len(changes), reset)
	}
}

// A standalone dashboard tracks nothing until the first request, and then reconstructs the earlier history.
func TestFirstRequest(t *testing.T) {
	d := newUnvisited(t,
		"[program:calm]\ncommand=PLAY idle\nstartsecs=0\n[program:victim]\ncommand=PLAY idle\nstartsecs=0\n")
	d.sup.Start()
	victim := func() process.Info {
		p, _ := d.sup.Process(process.ParseNamespec("victim"))
		return p.Info
	}
	if err := syscall.Kill(victim().PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	supervisortest.Until(t, "it is back", func() bool {
		return victim().Restarts == 1 && victim().State == process.Running
	})
	if d.current() != nil {
		t.Fatal("there is a View before the first request")
	}
	var all Snapshot
	d.get("/ui/api/snapshot", &all)
	calm, back := all.Applications[0].Processes[0], all.Applications[1].Processes[0]
	if calm.Starts != 1 || calm.Crashed || back.Starts != 2 || !back.Crashed ||
		!strings.Contains(back.Why, "the last run ended with terminated by SIGKILL") {
		t.Errorf("the processes are\n%+v\n%+v", calm, back)
	}
	if since := all.Applications[1].Since; since != back.At[0].Started {
		t.Errorf("the application is up since %v, and its process since %v", since, back.At[0].Started)
	}
}

func TestStandaloneWaitsForAnnouncedChange(t *testing.T) {
	announced, checked := make(chan struct{}), make(chan struct{})
	sup := supervisortest.New(t, "[program:a]\ncommand=PLAY idle\nstartsecs=0\n",
		func(_ *supervisortest.Supervisor, deps *supervisor.Deps) {
			deps.Notify = func(ev event.Event) {
				if change, ok := ev.(event.StateChanged); ok && change.Info.State == process.Running {
					close(announced)
					<-checked
				}
			}
		})
	var starting sync.WaitGroup
	defer starting.Wait()
	starting.Go(sup.Start)
	<-announced
	release := sync.OnceFunc(func() { close(checked) })
	topology := standalone{dashboard: &Dashboard{cfg: Config{Supervisor: sup.Supervisor}}}
	isShown := topology.waitForView(t.Context(), func(v *cluster.View) bool {
		release()
		return v.Process(process.ParseNamespec("a")).State == process.Running
	})
	if !isShown {
		t.Error("the View lacks a change that was announced")
	}
}
