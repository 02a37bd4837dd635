package supervisor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Wishes is what users have last asked for. With restore_state it holds at every start of the daemon.
type Wishes struct {
	Processes map[string]Wish     `json:"processes"` // by namespec
	Numprocs  map[string]Numprocs `json:"numprocs"`  // by program
}

// Wish is about one process.
type Wish struct {
	Run  bool   `json:"run"`
	Args string `json:"args,omitempty"` // added to the command line
}

// Numprocs is how many processes a program is to have. It holds until the configuration says something else than it did then.
type Numprocs struct {
	Wanted     int `json:"wanted"`
	Configured int `json:"configured"`
}

// Memory keeps wishes between two runs of the daemon.
type Memory interface {
	Load() Wishes
	Save(Wishes)
}

// wishes are those in force. Nil has none, and keeps none.
type wishes struct {
	memory Memory
	mu     lock
	now    Wishes
}

func recall(memory Memory) *wishes {
	if memory == nil {
		return nil
	}
	w := &wishes{memory: memory, mu: newLock(), now: memory.Load()}
	if w.now.Processes == nil {
		w.now.Processes = map[string]Wish{}
	}
	if w.now.Numprocs == nil {
		w.now.Numprocs = map[string]Numprocs{}
	}
	return w
}

// wish saves what a function changes, in one go. Nothing is written when that is nothing.
func (s *Supervisor) wish(change func(*Wishes)) {
	w := s.wishes
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	next := Wishes{Processes: maps.Clone(w.now.Processes), Numprocs: maps.Clone(w.now.Numprocs)}
	change(&next)
	if maps.Equal(next.Processes, w.now.Processes) && maps.Equal(next.Numprocs, w.now.Numprocs) {
		return
	}
	w.now = next
	w.memory.Save(next)
}

// ForCluster returns a context for what the cluster asks for. That is no wish of a user: after a restart the cluster decides again.
func ForCluster(ctx context.Context) context.Context {
	return child.ForCluster(ctx)
}

// wishing returns an operation that starts or stops a process, and has that count as what the caller wants of it.
func (s *Supervisor) wishing(run bool, op operation) operation {
	return func(ctx context.Context, m *managed) (rest, error) {
		finish, err := op(ctx, m)
		if !refused(err) {
			s.wishRun(ctx, run, m)
		}
		return finish, err
	}
}

// refused reports whether a start or a stop has changed nothing, and the process is not as it was wanted either. A start that has failed is tried again.
func refused(err error) bool {
	var failed *child.SpawnError
	return err != nil && !errors.Is(err, process.ErrAlreadyStarted) && !errors.Is(err, process.ErrNotRunning) &&
		!errors.As(err, &failed)
}

// wishRun notes that processes are to run, or not.
func (s *Supervisor) wishRun(ctx context.Context, run bool, list ...*managed) {
	run = run || restartOf(ctx) != nil // the start follows, maybe by the next image
	for _, m := range list {
		m.stopRequested.Store(!run)
	}
	if child.IsForCluster(ctx) {
		s.forget(list...)
		return
	}
	s.jobs.stopped(!run, list...)
	s.wish(func(w *Wishes) {
		for _, m := range list {
			if !m.gone.Load() {
				w.Processes[m.namespec().String()] = Wish{Run: run, Args: m.Info().ExtraArgs}
			}
		}
	})
}

// wishNumprocs notes how many processes a program is to have. before is the configuration that said something else.
func (s *Supervisor) wishNumprocs(program string, n int, before *config.Config) {
	s.wish(func(w *Wishes) {
		wish, known := w.Numprocs[program]
		if !known {
			wish.Configured = configured(before, program)
		}
		wish.Wanted = n
		w.Numprocs[program] = wish
	})
}

// dismiss forgets what users want of processes that are being removed. A request that still goes on does not count for others of their names.
func (s *Supervisor) dismiss(list ...*managed) {
	for _, m := range list {
		m.gone.Store(true)
	}
	s.forget(list...)
}

// forget lets the configuration decide about processes again.
func (s *Supervisor) forget(list ...*managed) {
	s.jobs.forget(list...)
	s.wish(func(w *Wishes) {
		for _, m := range list {
			delete(w.Processes, m.namespec().String())
		}
	})
}

// forgetNumprocs lets the configuration decide about the number of processes again, for programs of which it has just given a group another number, or which
// are not active any more.
func (s *Supervisor) forgetNumprocs(now []*process.Spec) {
	s.wish(func(w *Wishes) {
		if len(w.Numprocs) == 0 {
			return
		}
		active, number := s.Programs(), map[string]int{}
		for _, spec := range now {
			number[spec.Program]++
		}
		maps.DeleteFunc(w.Numprocs, func(program string, wish Numprocs) bool {
			n, given := number[program]
			return given && n != wish.Wanted || !given && !slices.Contains(active, program)
		})
	})
}

// forgetRemoved drops what users wanted of processes that the configuration has not any more: a later one of that name is another one.
func (s *Supervisor) forgetRemoved() {
	active := s.current.Load()
	gone := func(name string) bool {
		_, err := active.find(process.ParseNamespec(name))
		return err != nil
	}
	s.jobs.drop(gone)
	s.wish(func(w *Wishes) { maps.DeleteFunc(w.Processes, func(name string, _ Wish) bool { return gone(name) }) })
}

// asked returns what users have last asked for of a process, false for nothing.
func (s *Supervisor) asked(spec *process.Spec) (Wish, bool) {
	w := s.wishes
	if w == nil {
		return Wish{}, false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	wish, asked := w.now.Processes[spec.Namespec().String()]
	return wish, asked
}

// wanted reports whether a process is to run after the start of the daemon.
func (s *Supervisor) wanted(spec *process.Spec) bool {
	if wish, asked := s.asked(spec); asked && (!wish.Run || spec.Schedule == "") { // else it is the schedule that was started
		return wish.Run
	}
	return spec.Autostart
}

// withWishes returns the configuration with the numbers of processes that users have asked for.
func (s *Supervisor) withWishes(cfg *config.Config) *config.Config {
	if s.wishes == nil {
		return cfg
	}
	for program, n := range s.wishes.now.Numprocs {
		if configured(cfg, program) == n.Configured {
			changed, err := cfg.WithNumprocs(program, n.Wanted)
			if err == nil {
				cfg = changed
				continue
			}
			s.deps.Log.Warn(fmt.Sprintf("restore_state: %s does not get %d processes", program, n.Wanted), "error", err)
		}
		s.wish(func(w *Wishes) { delete(w.Numprocs, program) })
	}
	return cfg
}

// configured returns how many processes a program has.
func configured(cfg *config.Config, program string) (n int) {
	for _, g := range cfg.Groups {
		for _, spec := range g.Specs {
			if spec.Program == program {
				n++
			}
		}
	}
	return n
}

// restoreArgs gives the processes the arguments that they were started with.
func (s *Supervisor) restoreArgs(ctx context.Context, list []*managed) {
	for _, m := range list {
		if wish, _ := s.asked(m.spec); wish.Args != "" {
			_ = m.SetExtraArgs(ctx, wish.Args) // an active process answers
		}
	}
}
