package supervisor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/listeners"
)

// listenerGroup returns an event listener pool with one process per command.
func listenerGroup(name string, size int, events []string, commands ...string) config.Group {
	g := config.Group{
		Name:     name,
		Kind:     config.EventListener,
		Priority: -1,
		Listener: &config.Listener{Events: events, BufferSize: size},
	}
	for i, command := range commands {
		s := member1(fmt.Sprint(name, i), command, startSecs(0))
		s.Group, s.Listener = name, true
		g.Specs = append(g.Specs, s)
	}
	return g
}

func TestListenerHearsTheFirstEvents(t *testing.T) {
	groups := []config.Group{listenerGroup("ears", 100, []string{"EVENT"}, "listen"), program("p", "run", startSecs(0))}
	inWorld(t, groups, func(t *testing.T, w *world) {
		w.Start()
		synctest.Wait()
		heard := w.spawner.listened()
		expect(t, "heard", heard[:3], []string{"ears0: PROCESS_GROUP_ADDED groupname:ears",
			"ears0: PROCESS_GROUP_ADDED groupname:p",
			"ears0: SUPERVISOR_STATE_CHANGE_RUNNING"})
		if want := "ears0: PROCESS_STATE_STARTING processname:p groupname:p from_state:STOPPED tries:0"; !slices.Contains(heard, want) {
			t.Errorf("not heard: %s\nin %s", want, strings.Join(heard, "\n"))
		}
	})
}

func TestPoolsHearTheirTypesOnly(t *testing.T) {
	groups := []config.Group{
		listenerGroup("remote", 10, []string{"REMOTE_COMMUNICATION"}, "listen"),
		listenerGroup("states", 10, []string{"PROCESS_STATE_FATAL", "TICK_60"}, "listen"),
		program("p", "exit 1 0.1", retries(0)),
	}
	inWorld(t, groups, func(t *testing.T, w *world) {
		w.Start()
		time.Sleep(61 * time.Second)
		w.SendRemoteComm("kind", "data")
		synctest.Wait()
		heard := w.spawner.listened()
		slices.Sort(heard)
		at := w.spawner.begin.Add(time.Minute).Unix()
		expect(t, "heard", heard, []string{"remote0: REMOTE_COMMUNICATION type:kind\ndata",
			"states0: PROCESS_STATE_FATAL processname:p groupname:p from_state:BACKOFF",
			fmt.Sprint("states0: TICK_60 when:", at)})
	})
}

func TestPoolBuffersAndOverflows(t *testing.T) {
	inWorld(t, []config.Group{listenerGroup("ears", 3, []string{"REMOTE_COMMUNICATION"}, "listen")},
		func(t *testing.T, w *world) {
			for i := range 5 {
				w.SendRemoteComm("n", fmt.Sprint(i))
				synctest.Wait()
				if got, want := w.Pools(), (listeners.Stats{
					Name:    "ears",
					Queued:  min(i+1, 3),
					Size:    3,
					Dropped: uint64(max(i-2, 0)),
				}); !slices.Equal(got, []listeners.Stats{want}) {
					t.Errorf("pools %+v, want %+v", got, want)
				}
			}
			expect(t, "log", w.log.take("overflowed"), []string{
				"ERRO pool ears event buffer overflowed, discarding event 1",
				"ERRO pool ears event buffer overflowed, discarding event 2"})
			w.Start() // The listener starts while events are already buffered.
			synctest.Wait()
			want := []listeners.Stats{{Name: "ears", Size: 3, Dropped: 2}}
			if got := w.Pools(); !slices.Equal(got, want) {
				t.Errorf("pools %+v, want %+v", got, want)
			}
			expect(t, "heard", w.spawner.listened(),
				[]string{"ears0: REMOTE_COMMUNICATION type:n\n2", "ears0: REMOTE_COMMUNICATION type:n\n3",
					"ears0: REMOTE_COMMUNICATION type:n\n4"})
		})
}

func TestPoolPassesByWhoDoesNotTakeEvents(t *testing.T) {
	inWorld(t, []config.Group{listenerGroup("ears", 10, []string{"REMOTE_COMMUNICATION"}, "mute", "deaf", "listen")},
		func(t *testing.T, w *world) {
			w.Start()
			for i := range 3 {
				w.SendRemoteComm("n", fmt.Sprint(i))
				synctest.Wait()
			}
			expect(t, "heard", w.spawner.listened(),
				[]string{"ears2: REMOTE_COMMUNICATION type:n\n0", "ears2: REMOTE_COMMUNICATION type:n\n1",
					"ears2: REMOTE_COMMUNICATION type:n\n2"})
		})
}

// TestListenerDoesNotHearItself checks that a listener's stdout produces no log events, which would cause an
// endless loop.
func TestListenerDoesNotHearItself(t *testing.T) {
	g := listenerGroup("ears", 10, []string{"PROCESS_LOG", "REMOTE_COMMUNICATION"}, "listen")
	g.Specs[0].Stdout.EventsEnabled = true
	inWorld(t, []config.Group{g}, func(t *testing.T, w *world) {
		w.Start()
		w.SendRemoteComm("n", "x")
		synctest.Wait()
		expect(t, "heard", w.spawner.listened(), []string{"ears0: REMOTE_COMMUNICATION type:n\nx"})
	})
}

func TestRemovedPoolHearsNothing(t *testing.T) {
	inWorld(t, []config.Group{listenerGroup("ears", 10, []string{"EVENT"}, "listen")}, func(t *testing.T, w *world) {
		w.Start()
		if _, err := w.StopGroup(t.Context(), byName, "ears", true); err != nil {
			t.Fatal(err)
		}
		if err := w.RemoveGroup(t.Context(), "ears"); err != nil {
			t.Fatal(err)
		}
		w.spawner.listened()
		w.SendRemoteComm("n", "x")
		synctest.Wait()
		expect(t, "heard", w.spawner.listened(), nil)
	})
}

// TestListenerThatRefuses checks that a rejected event is retried at once, then with growing backoff, until the
// listener accepts it.
func TestListenerThatRefuses(t *testing.T) {
	inWorld(t, []config.Group{listenerGroup("ears", 10, []string{"REMOTE_COMMUNICATION"}, "refuse 6")},
		func(t *testing.T, w *world) {
			w.Start()
			w.spawner.take()
			w.SendRemoteComm("a", "")
			w.SendRemoteComm("b", "")
			time.Sleep(10 * time.Second)
			synctest.Wait()
			expect(t, "questions", w.spawner.take(), []string{
				"0.0 ears0 is asked type:a", "0.0 ears0 is asked type:a", "0.1 ears0 is asked type:a",
				"0.3 ears0 is asked type:a",
				"0.7 ears0 is asked type:a", "1.5 ears0 is asked type:a", "3.1 ears0 is asked type:a",
				"3.1 ears0 is asked type:b"})
		})
}

// TestEventIsForTheChildThatWasAsked kills a listener. Its successor must not receive an event before it
// reports READY.
func TestEventIsForTheChildThatWasAsked(t *testing.T) {
	groups := []config.Group{listenerGroup("ears", 10, []string{"PROCESS_STATE_EXITED"}, "listen")}
	change := func(d *Deps) {
		notify := d.Notify
		d.Notify = func(ev event.Event) { // The delay lets the pool run ahead of the actor.
			if c, ok := ev.(event.StateChanged); ok && c.Info.State == process.Exited {
				time.Sleep(time.Microsecond)
			}
			notify(ev)
		}
	}
	inWorldOf(t, &config.Config{Groups: groups}, change, func(t *testing.T, w *world) {
		w.Start()
		for range 2 {
			time.Sleep(time.Second)
			if err := w.SignalProcess(t.Context(), ns("ears:ears0"), 9); err != nil {
				t.Error(err)
			}
		}
		time.Sleep(time.Second)
		synctest.Wait()
		expect(t, "trouble", w.log.take("UNKNOWN"), nil)
		if heard := w.spawner.listened(); len(heard) != 2 {
			t.Errorf("heard %q", heard)
		}
	})
}

func TestListenersHearOfTheEndOfAllOthers(t *testing.T) {
	ears := listenerGroup("ears", 100, []string{"PROCESS_STATE_STOPPING", "PROCESS_STATE_STOPPED",
		"SUPERVISOR_STATE_CHANGE_STOPPING"}, "listen")
	ears.Priority = 5000 // With this priority, Supervisor would stop the listeners first.
	inWorld(t, []config.Group{groupOf("one", 1, member1("a", "linger 1")), groupOf("two", 2, member1("b", "run")),
		ears}, func(t *testing.T, w *world) {
		w.Start()
		time.Sleep(2 * time.Second)
		w.spawner.take()
		if err := w.Shutdown(t.Context()); err != nil {
			t.Fatal(err)
		}
		var heard []string
		for _, text := range w.spawner.listened() {
			heard = append(heard, strings.Fields(strings.TrimPrefix(text, "ears0: ") + " -")[0]+" "+
				strings.Fields(text + " -")[2])
		}
		expect(t, "heard", heard, []string{"SUPERVISOR_STATE_CHANGE_STOPPING -", "PROCESS_STATE_STOPPING processname:b",
			"PROCESS_STATE_STOPPED processname:b",
			"PROCESS_STATE_STOPPING processname:a", "PROCESS_STATE_STOPPED processname:a"})
		expect(t, "transcript", w.spawner.take(),
			[]string{"2.0 SIGTERM b", "2.0 end b", "2.0 SIGTERM a", "3.0 end a", "3.0 SIGTERM ears0", "3.0 end ears0"})
	})
}

// TestShutdownWaitsForNoStuckListener checks that a shutdown does not hang on listeners that never process
// their events.
func TestShutdownWaitsForNoStuckListener(t *testing.T) {
	for command, want := range map[string]time.Duration{
		"mute":        0,
		"deaf":        0,
		"stuck":       3 * time.Second, // A pool waits so long for a result.
		"refuse 1000": 0,
	} {
		inWorld(t, []config.Group{listenerGroup("ears", 100, []string{"PROCESS_STATE_STOPPED"}, command),
			program("p", "run")}, func(t *testing.T, w *world) {
			w.Start()
			time.Sleep(2 * time.Second)
			begin := time.Now()
			if err := w.Shutdown(t.Context()); err != nil || time.Since(begin) != want {
				t.Errorf("%s: %v after %v", command, err, time.Since(begin))
			}
		})
	}
}

func TestUnknownEventType(t *testing.T) {
	_, err := New(&config.Config{Groups: []config.Group{listenerGroup("ears", 1, []string{"NOISE"})}},
		Deps{Spawner: &fakeSpawner{}, Bus: event.NewBus(), Log: &activitylog.Log{}})
	if err == nil || !strings.Contains(err.Error(), `unknown event type "NOISE"`) {
		t.Errorf("got %v", err)
	}
}

// TestConfigAllowsTheEventTypesThereAre checks that package config, which has its own list of names, accepts
// every event type.
func TestConfigAllowsTheEventTypesThereAre(t *testing.T) {
	for typ := event.TypeEvent; ; typ++ {
		if _, err := event.ParseType(typ.String()); err != nil {
			break // The previous type was the last.
		}
		conf := fmt.Sprintf("[eventlistener:x]\ncommand=listen\nstdout_logfile=NONE\nstderr_logfile=NONE\nevents=%s\n",
			typ)
		inWorldOfFile(t, conf, func(t *testing.T, w *world, _ func(string)) {
			if got := w.Configured()[0].Listener.Events; !slices.Equal(got, []string{typ.String()}) {
				t.Errorf("%s became %v", typ, got)
			}
		})
	}
}

func TestCommunicationEvents(t *testing.T) {
	p := program("p", "cat", startSecs(0), func(s *process.Spec) { s.Stdout.CaptureBytes = 100 })
	inWorld(t, []config.Group{p}, func(t *testing.T, w *world) {
		w.Start()
		w.events()
		if err := w.WriteStdin(t.Context(), ns("p"),
			[]byte("a<!--XSUPERVISOR:BEGIN-->the message<!--XSUPERVISOR:END-->b")); err != nil {
			t.Fatal(err)
		}
		pid := w.Processes()[0].Info.PID
		expect(t, "events", w.events(),
			[]string{fmt.Sprintf("COMMUNICATION_STDOUT processname:p groupname:p pid:%d the message", pid)})
	})
}
