package supervisor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// replicaWorld is a world that is its own ReplicaScheduler. It knows the program web of the group g, and gives orders
// only when a user or the test asks for them.
type replicaWorld struct {
	*world
	path string
	// budget is the number of replicas that a trial may stop at once. Zero means one.
	budget int

	seenMu     sync.Mutex
	transcript []string      // transcript has the events, offers and requests that the scheduler has received.
	webState   process.State // webState is the best state of a replica of web in the cluster.
	failure    error         // failure, if not nil, is the result of all requests.

	// awaitDependents is the result of WatchDependents.
	awaitDependents func(context.Context)
}

// withReplicas runs f with a started Supervisor for the programs. change may be nil.
func withReplicas(t *testing.T, programs string, change func(*config.Config, *Deps), f func(*testing.T, *replicaWorld)) {
	t.Helper()
	w := &replicaWorld{path: filepath.Join(t.TempDir(), "supervisord.conf")}
	load := func() (*config.Config, error) { return config.Load(w.path, config.Flags{}, nil) }
	w.write(t, programs)
	cfg, err := load()
	if err != nil {
		t.Fatal(err)
	}
	inWorldOf(t, cfg, func(d *Deps) {
		d.Reload = load
		d.Replicas = w
		d.Notify = func(ev event.Event) {
			switch ev.(type) {
			case event.StateChanged, event.ProcessAdded, event.ProcessRemoved:
				w.note("%s", strings.Replace(short(ev), "g:", "", 1))
			}
		}
		if change != nil {
			change(cfg, d)
		}
	}, func(t *testing.T, inner *world) {
		w.world = inner
		inner.Start()
		f(t, w)
	})
}

func (w *replicaWorld) write(t *testing.T, programs string) {
	text := "[supervisord]\nchildlogdir=" + filepath.Dir(w.path) + "\n" + programs
	if err := os.WriteFile(w.path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func (w *replicaWorld) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Errorf("unexpected error: %v", err)
	}
}

// configure rereads the configuration with other programs, and returns the changed groups.
func (w *replicaWorld) configure(programs string) []string {
	w.t.Helper()
	w.write(w.t, programs)
	changes, err := w.Reread()
	w.must(err)
	return changes.Changed
}

// run adds and starts replicas of web, waits for them, and clears the transcripts.
func (w *replicaWorld) run(indexes ...int) {
	w.t.Helper()
	for _, i := range indexes {
		w.must(w.AddReplica(w.t.Context(), ns("g:web"), i, 0))
		name := w.offers.get(ns("g:web")).ReplicaName("g:web", i)
		w.must(w.StartReplica(w.t.Context(), ns(name)))
	}
	time.Sleep(2 * time.Second)
	w.take()
	w.spawner.take()
}

func (w *replicaWorld) note(format string, args ...any) {
	w.seenMu.Lock()
	defer w.seenMu.Unlock()
	w.transcript = append(w.transcript, fmt.Sprintf(format, args...))
}

// take returns the transcript since the last call.
func (w *replicaWorld) take() string {
	synctest.Wait()
	w.seenMu.Lock()
	defer w.seenMu.Unlock()
	text := strings.Join(w.transcript, ", ")
	w.transcript = nil
	return text
}

func (w *replicaWorld) expectSeen(what, want string) {
	w.t.Helper()
	expectText(w.t, what, w.take(), want)
}

func (w *replicaWorld) setWebState(state process.State) {
	w.seenMu.Lock()
	w.webState = state
	w.seenMu.Unlock()
	w.CheckNeeds()
	time.Sleep(2 * time.Second)
}

func (w *replicaWorld) ProgramChanged(p process.ReplicatedProgram) { w.note("offer %v", p.Replacing) }
func (w *replicaWorld) ProgramRemoved(process.Namespec)            { w.note("withdraw") }
func (w *replicaWorld) StoppedHere() []process.Namespec            { return nil }
func (w *replicaWorld) Book(process.Namespec) intent.Book          { return nil }
func (w *replicaWorld) StopOfAllChanged(bool)                      {}
func (w *replicaWorld) Knows(name process.Namespec) bool {
	return strings.HasPrefix(name.Process, "web")
}

func (w *replicaWorld) Start(ctx context.Context, _ intent.Command, names []process.Namespec, _ bool) []error {
	w.note("request start %v", names)
	return w.order(ctx, names, w.StartReplica)
}

func (w *replicaWorld) Stop(ctx context.Context, _ intent.Command, names []process.Namespec, _ bool) []error {
	w.note("request stop %v", names)
	return w.order(ctx, names, w.StopReplica)
}

func (w *replicaWorld) ClaimStops(
	_ context.Context, names []process.Namespec, terms process.BatchTerms, _ func(process.Namespec, string),
) ([]process.Namespec, func(), error) {
	if terms.IsAfterFailure {
		return nil, nil, errors.New("another replacement has failed")
	}
	return names[:min(len(names), max(w.budget, 1))], func() {}, nil
}

func (w *replicaWorld) order(
	ctx context.Context, names []process.Namespec, send func(context.Context, process.Namespec) error,
) []error {
	errs := make([]error, len(names))
	for i, name := range names {
		errs[i] = w.failure
		if _, err := w.Process(name); err == nil && w.failure == nil {
			errs[i] = send(ctx, name)
		}
	}
	return errs
}

func (w *replicaWorld) WatchDependents(process.Namespec, []dependency.Run) func(context.Context) {
	return w.awaitDependents
}

func (w *replicaWorld) AddMissing(missing *dependency.Missing, need process.Dependency) bool {
	if !need.Matches("web", ns("g:web")) {
		return false
	}
	w.seenMu.Lock()
	defer w.seenMu.Unlock()
	missing.Add("g:web", false, dependency.Status{State: w.webState})
	return true
}
