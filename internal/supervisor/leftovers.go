package supervisor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/filewatch"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// What a daemon that was killed has left running goes on as a child of its process, or as a stray if there is none. It is STOPPING from the beginning, and
// told so by Start, unless it is kept.

// stray is what was left of a process that is not configured any more, or of a command around one.
type stray struct {
	*child.Actor
	spec *process.Spec
}

// SavedStray is a stray in an upgrade in place.
type SavedStray struct {
	Spec  *process.Spec `json:"spec"`
	Actor child.Saved   `json:"actor"`
}

// findLeft tells of all that was left.
func (s *Supervisor) findLeft() {
	s.left = slices.Clone(s.deps.Left)
	for _, c := range s.left {
		what := ""
		if c.Hook != "" {
			what = c.Hook + " of "
		}
		s.deps.Log.Warn(fmt.Sprintf("found %s'%s' with pid %d, left by a daemon that was killed", what, c.Name, c.PID))
	}
}

// takeLeft returns what was left of a process, nil for nothing, and if it is kept the files of restart_on_change that it has started with.
func (s *Supervisor) takeLeft(spec, running *process.Spec) (*child.Saved, filewatch.Files) {
	isChild := func(c leftover.Child) bool { return c.Group == spec.Group && c.Name == spec.Name && c.Hook == "" }
	isRun := func(c leftover.Child) bool { return spec.Overlap == process.OverlapAllow && isChild(c) && c.Ended == 0 }
	i := slices.IndexFunc(s.left, isRun)
	if i < 0 {
		i = slices.IndexFunc(s.left, isChild)
	}
	if i < 0 {
		return nil, nil
	}
	c := s.left[i]
	s.left = slices.Delete(s.left, i, i+1)
	wish, asked := s.asked(spec)
	keep := s.daemon.Leftovers == config.KeepLeftovers && !c.Listener && c.Section == config.Fingerprint(spec) &&
		(wish.Run || !asked)
	saved := child.TakeUp(c, running, keep, s.wanted(spec) && !s.disabled[spec.Program])
	saved.Memory.Disabled = s.disabled[spec.Program]
	for _, other := range s.left {
		if isRun(other) {
			saved.AddLeftRun(other)
		}
	}
	s.left = slices.DeleteFunc(s.left, isRun)
	var files filewatch.Files
	if keep && c.Watched != nil {
		_ = json.Unmarshal(c.Watched, &files) // without them, only later changes are seen
	}
	return saved, files
}

// takeUpLeft has a group of FastCGI programs go on with the socket that its processes were left with. It reports whether there are such.
func (s *Supervisor) takeUpLeft(socket *sharedSocket, specs []*process.Spec) bool {
	for _, c := range s.left {
		if !slices.ContainsFunc(specs, func(spec *process.Spec) bool {
			return spec.Group == c.Group && spec.Name == c.Name && c.Hook == ""
		}) {
			continue
		}
		socket.users++
		if socket.file == nil && c.Socket == specs[0].FastCGI {
			socket.file = child.TakeUpSocket(s.deps.Spawner, c)
		}
	}
	return socket.users > 0
}

// adoptStrays takes over what was left of processes that there are not any more.
func (s *Supervisor) adoptStrays() error {
	for _, c := range s.left {
		spec := &process.Spec{Group: c.Group, Name: c.Name, Program: c.Program, Directory: c.Dir, UID: c.UID, Umask: -1}
		if err := s.addStray(SavedStray{Spec: spec, Actor: *child.TakeUp(c, spec, false, false)}); err != nil {
			return err
		}
	}
	s.left = nil
	return nil
}

func (s *Supervisor) addStray(saved SavedStray) error {
	shared := &child.Shared{
		Spawner:   s.deps.Spawner,
		Logger:    s.deps.Log.Logger,
		Env:       s.deps.Env,
		Syslog:    s.deps.Syslog,
		Addresses: s.addresses,
	}
	a, err := child.New(child.Config{Shared: shared, Spec: saved.Spec, Saved: &saved.Actor})
	if err != nil {
		return err
	}
	s.strays = append(s.strays, &stray{Actor: a, spec: saved.Spec})
	return nil
}

func (a *stray) freeze(ctx context.Context) (SavedStray, error) {
	saved, err := a.Freeze(ctx)
	return SavedStray{Spec: a.spec, Actor: saved}, err
}

// stopLeft begins to stop what was left and is not kept, all at once.
func (s *Supervisor) stopLeft(all []*managed) {
	for _, m := range all {
		if info := m.Info(); info.Left && info.State == process.Stopping {
			m.UsersStopped()
		}
	}
	for _, a := range s.strays {
		a.UsersStopped()
	}
}

// releaseLeft lets an update before Start replace processes that were left: until Start, they do not answer and do not stop. Strays stop too.
func (s *Supervisor) releaseLeft(ctx context.Context, old []*managed) {
	if s.started.Load() {
		return
	}
	for _, m := range old {
		m.Begin()
		if m.Info().State == process.Stopping {
			_ = m.Stop(ctx, false) // is refused, but keeps the old version from starting again
		}
	}
	for _, a := range s.strays {
		a.Begin()
	}
	s.stopLeft(old)
}

// waitStrays waits until those of a group have ended, "" for all.
func (s *Supervisor) waitStrays(ctx context.Context, group string) error {
	for _, a := range s.strays {
		if group != "" && a.spec.Group != group {
			continue
		}
		if _, err := a.Wait(ctx, func(i process.Info) bool { return i.State.IsStopped() }); err != nil {
			return err
		}
	}
	return nil
}
