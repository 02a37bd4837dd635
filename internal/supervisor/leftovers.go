package supervisor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/filewatch"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// A leftover is a child that kept running after its daemon was killed. The new daemon adopts it as the child of
// the configured process with the same name, or as an orphan if there is no such process. Unless the
// configuration keeps leftovers, the adopted child begins in the state STOPPING, and Start sends it the stop
// signal.

// orphan is a child of a killed daemon that no configured process adopts. Either its program was removed from
// the configuration, or it is a hook command.
type orphan struct {
	*child.Actor
	spec *process.Spec
}

// SavedOrphan is the state of an orphan during an in-place upgrade.
type SavedOrphan struct {
	Spec  *process.Spec `json:"spec"`
	Actor child.Saved   `json:"actor"`
}

// loadLeftovers copies the list of children that a killed daemon left running, and logs a warning for each.
func (s *Supervisor) loadLeftovers() {
	s.leftovers = slices.Clone(s.deps.Leftovers)
	for _, c := range s.leftovers {
		what := ""
		if c.Hook != "" {
			what = c.Hook + " of "
		}
		s.deps.Log.Warn(fmt.Sprintf("found %s'%s' with pid %d, left by a daemon that was killed", what, c.Name, c.PID))
	}
}

// adoptLeftover returns the actor state for the child that a killed daemon left running for spec, or nil if
// there is none. If the child may keep running, it also returns the state of the restart_on_change files at the
// child's start.
func (s *Supervisor) adoptLeftover(spec, running *process.Spec) (*child.Saved, filewatch.Files) {
	isChild := func(c leftover.Child) bool { return c.Group == spec.Group && c.Name == spec.Name && c.Hook == "" }
	isRun := func(c leftover.Child) bool { return spec.Overlap == process.OverlapAllow && isChild(c) && c.Ended == 0 }
	i := slices.IndexFunc(s.leftovers, isRun)
	if i < 0 {
		i = slices.IndexFunc(s.leftovers, isChild)
	}
	if i < 0 {
		return nil, nil
	}
	c := s.leftovers[i]
	s.leftovers = slices.Delete(s.leftovers, i, i+1)
	desired, isRecorded := s.lookupDesired(spec)
	isStopped := s.wasStoppedBeforeCrash(spec)
	keep := s.daemon.Leftovers == config.KeepLeftovers && !c.Listener && c.Section == config.Fingerprint(spec) &&
		(desired.Run || !isRecorded) && !isStopped
	restarts := s.startsWithDaemon(spec) && !isStopped && !s.disabled[spec.QualifiedProgram()]
	saved := child.AdoptLeftover(c, running, keep, restarts)
	saved.Memory.Disabled = s.disabled[spec.QualifiedProgram()]
	for _, other := range s.leftovers {
		if isRun(other) {
			saved.AddLeftoverRun(other)
		}
	}
	s.leftovers = slices.DeleteFunc(s.leftovers, isRun)
	var files filewatch.Files
	if keep && c.Watched != nil {
		// If decoding fails, restart_on_change detects only later changes.
		_ = json.Unmarshal(c.Watched, &files)
	}
	return saved, files
}

// withKeptReplicas returns a configured group whose only replicas are the leftovers that may keep running. The other
// leftovers of replicas become orphans.
func (s *Supervisor) withKeptReplicas(cfg config.Group) config.Group {
	if len(cfg.Replicated) == 0 {
		return cfg
	}
	cfg.Specs = withoutReplicas(cfg.Specs)
	if s.daemon.Leftovers != config.KeepLeftovers {
		return cfg
	}
	kept := map[string]bool{}
	for _, c := range s.leftovers {
		t := findTemplate(cfg.Replicated, c.Program)
		if t == nil || c.Group != cfg.Name || c.Hook != "" || c.Ended != 0 || kept[c.Name] {
			continue
		}
		index, port := 0, 0
		if !t.IsOnAllNodes {
			_, index, _ = process.ParseReplicaName(c.Name)
		}
		if t.HasAutoPort {
			port = c.Port
		}
		spec, err := t.Spec(index, port)
		if err == nil && spec.Name == c.Name && c.Section == config.Fingerprint(spec) {
			cfg.Specs = append(cfg.Specs, spec)
			kept[c.Name] = true
		}
	}
	return cfg
}

// findLiveOrphan returns an orphan with the name or the program of spec that has not stopped yet, or nil.
func (s *Supervisor) findLiveOrphan(spec *process.Spec) *orphan {
	for _, a := range s.orphans {
		isRelated := a.spec.Group == spec.Group && (a.spec.Name == spec.Name || a.spec.Program == spec.Program)
		if isRelated && !a.Info().State.IsStopped() {
			return a
		}
	}
	return nil
}

// startAfterOrphan reserves a replica until an orphan has stopped, and then starts it. It does not wait.
func (s *Supervisor) startAfterOrphan(ctx context.Context, m *proc, a *orphan) {
	reserved := &reservation{}
	s.reserve(reserved, m)
	m.pendingStart.Store(newPendingStart(ctx)) // An in-place upgrade passes the start to the new binary.
	go func() {
		_, err := a.Wait(s.work, func(i process.Info) bool { return i.State.IsStopped() })
		if err == nil {
			reserved.release(ctx)
		}
	}()
}

// adoptFastCGISocket takes over the listening socket from FastCGI processes that a killed daemon left running.
// It reports whether any of specs has such a process.
func (s *Supervisor) adoptFastCGISocket(socket *sharedSocket, specs []*process.Spec) bool {
	for _, c := range s.leftovers {
		if !slices.ContainsFunc(specs, func(spec *process.Spec) bool {
			return spec.Group == c.Group && spec.Name == c.Name && c.Hook == ""
		}) {
			continue
		}
		socket.users++
		if socket.file == nil && c.Socket == specs[0].FastCGI {
			socket.file = child.RecoverFastCGISocket(s.deps.Spawner, c)
		}
	}
	return socket.users > 0
}

// adoptOrphans creates an orphan for each leftover child that no configured process has adopted.
func (s *Supervisor) adoptOrphans() error {
	for _, c := range s.leftovers {
		if _, err := s.findReplica(process.Namespec{Group: c.Group, Process: c.Name}); err == nil && c.Stop.StopsTree {
			c.Cgroup = "" // The cgroup also has the runs of the job that are kept.
		}
		if !c.Stop.StopsTree && s.stopEndsTreeOf(c) {
			c.Stop.StopsTree = true
			c.Cgroup = "" // The cgroup may also have what earlier runs have detached.
		}
		spec := &process.Spec{Group: c.Group, Name: c.Name, Program: c.Program, Directory: c.Dir, UID: c.UID, Umask: -1}
		if err := s.addOrphan(SavedOrphan{Spec: spec, Actor: *child.AdoptLeftover(c, spec, false, false)}); err != nil {
			return err
		}
	}
	s.leftovers = nil
	return nil
}

// stopEndsTreeOf reports whether the stop of a leftover child ends its descendants. The record of a replica that the
// previous release has started does not say so.
func (s *Supervisor) stopEndsTreeOf(c leftover.Child) bool {
	g, _ := s.loaded.Load().Group(c.Group)
	if t := findTemplate(g.Replicated, c.Program); t != nil && c.Hook == "" && !t.First.IsInApp() {
		return t.First.TreeRule() >= process.TreeEndsInStop
	}
	return c.StopEndsTree
}

func (s *Supervisor) addOrphan(saved SavedOrphan) error {
	shared := &child.Shared{
		Spawner:   s.deps.Spawner,
		Logger:    s.deps.Log.Logger,
		Env:       s.deps.Env,
		Syslog:    s.deps.Syslog,
		Addresses: s.addresses,
	}
	cfg := child.Config{Shared: shared, Spec: saved.Spec, Saved: &saved.Actor, OrphanOf: appOfOrphan(saved.Spec)}
	a, err := child.New(cfg)
	if err != nil {
		return err
	}
	s.orphans = append(s.orphans, &orphan{Actor: a, spec: saved.Spec})
	return nil
}

func (a *orphan) freeze(ctx context.Context) (SavedOrphan, error) {
	saved, err := a.Freeze(ctx)
	return SavedOrphan{Spec: a.spec, Actor: saved}, err
}

// stopLeftovers begins to stop all leftover children that are not kept, without waiting for them.
func (s *Supervisor) stopLeftovers(all []*proc) {
	for _, m := range all {
		if info := m.Info(); info.Left && info.State == process.Stopping {
			m.DependentsStopped()
		}
	}
	for _, a := range s.orphans {
		a.DependentsStopped()
	}
}

// releaseLeftovers lets an update that runs before Start replace leftover children. Their actors are paused
// until Start, so it resumes them and begins their stops. It also stops the orphans.
func (s *Supervisor) releaseLeftovers(ctx context.Context, old []*proc) {
	if s.started.Load() {
		return
	}
	for _, m := range old {
		m.Begin()
		if m.Info().State == process.Stopping {
			// The actor rejects this stop, but the request still keeps the old version from starting again.
			_ = m.Stop(ctx, intent.Command{}, false)
		}
	}
	for _, a := range s.orphans {
		a.Begin()
	}
	s.stopLeftovers(old)
}

// waitOrphans waits until the orphans of a group have stopped. An empty group name selects all orphans.
func (s *Supervisor) waitOrphans(ctx context.Context, group string) error {
	for _, a := range s.orphans {
		if group != "" && a.spec.Group != group {
			continue
		}
		if _, err := a.Wait(ctx, func(i process.Info) bool { return i.State.IsStopped() }); err != nil {
			return err
		}
	}
	return nil
}

// orphanError reports that a process cannot be added, because an orphan with its name has not stopped yet.
type orphanError struct{ orphan *orphan }

func (e *orphanError) Error() string {
	return fmt.Sprintf("%s was left by a daemon that was killed, and is still stopping; try again when it has stopped",
		e.orphan.spec.Namespec())
}

// checkOrphanNames returns an *orphanError if cfg gives a program a new process with the name of a live orphan.
func (s *Supervisor) checkOrphanNames(cfg *config.Config, program string) error {
	for _, a := range s.orphans {
		_, err := s.current.Load().find(a.spec.Namespec())
		if err == nil || a.Info().State.IsStopped() {
			continue
		}
		g, _ := cfg.Group(a.spec.Group)
		for _, spec := range g.Specs {
			if spec.Name == a.spec.Name && spec.QualifiedProgram() == program {
				return &orphanError{orphan: a}
			}
		}
	}
	return nil
}
