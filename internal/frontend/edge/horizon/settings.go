package horizon

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/recent"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/agent"
)

// settingsFile is the state file that stores the attributes that clients have set.
const settingsFile = "settings.json"

// settings holds the attributes of this node. Writers hold the mutex edit; readers load the field now without a
// lock.
type settings struct {
	edit ctxMutex
	now  atomic.Pointer[agent.Settings]

	mu sync.Mutex
	// changed has the time of the last change of each group's environment. It is guarded by mu.
	changed recent.Map[string, time.Time]
}

// loadSettings reads settingsFile, and adds the attribute for the CPU architecture if it is missing.
func (a *Agent) loadSettings() error {
	var s agent.Settings
	if err := a.cfg.Folder.Load(settingsFile, &s); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("settings: %w", err)
	}
	if !slices.ContainsFunc(s.Attributes, func(a agent.Attribute) bool { return a.Type == agent.Architecture }) {
		s.Attributes = slices.Insert(s.Attributes, 0,
			agent.ArchitectureAttribute(architectureID(a.nick()), runtime.GOARCH))
	}
	a.settings.now.Store(&s)
	return nil
}

// forgetSettings deletes the saved settings and restores the defaults.
func (a *Agent) forgetSettings(ctx context.Context) error {
	unlock, err := a.settings.edit.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return errors.Join(a.remove(settingsFile), a.loadSettings())
}

// architectureID returns the same UUID (version 8 of RFC 9562) at each start of a node.
func architectureID(nick string) string {
	b := sha256.Sum256([]byte("architecture\x00" + nick))
	b[6], b[8] = b[6]&0x0f|0x80, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}

// Settings implements agent.Agent.
func (a *Agent) Settings() agent.Settings { return *a.settings.now.Load() }

// Edit implements agent.Agent. If the change requires restarts of processes, they happen in the background.
func (a *Agent) Edit(ctx context.Context, change func(*agent.Settings) error) error {
	unlock, err := a.settings.edit.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if err := a.requireRegistered(); err != nil {
		return err
	}
	before := a.Settings()
	after := before.Clone()
	if err := change(&after); err != nil {
		return err
	}
	if err := a.cfg.Folder.Save(settingsFile, after); err != nil {
		return fmt.Errorf("settings: %w", err)
	}
	a.settings.now.Store(&after)
	groups := a.markChangedGroups(before, after)
	if a.options.RestartOnInput && len(groups) > 0 {
		a.operations.Go(func(ctx context.Context) { a.restartStaleGroups(ctx, groups) })
	}
	return nil
}

// markChangedGroups records and returns the groups whose environment differs between the two settings.
func (a *Agent) markChangedGroups(before, after agent.Settings) (groups []string) {
	a.settings.mu.Lock()
	defer a.settings.mu.Unlock()
	for _, name := range groupNames(a.sup.Groups()) {
		app := a.application(name)
		inject := a.options.Injects(name)
		old := before.Environment(app, inject)
		now := after.Environment(app, inject)
		if !maps.Equal(old, now) {
			// The new settings are already stored, so a process that starts after this time has them.
			a.settings.changed.Store(name, time.Now())
			groups = append(groups, name)
		}
	}
	return groups
}

// hasStaleEnv reports whether a running process of the group was started before its environment changed.
func (a *Agent) hasStaleEnv(g supervisor.Group) bool {
	a.settings.mu.Lock()
	changed := a.settings.changed.Get(g.Name)
	a.settings.mu.Unlock()
	return slices.ContainsFunc(g.Processes, func(p supervisor.Process) bool {
		return p.Info.PID != 0 && p.Info.Start.Before(changed)
	})
}

// restartStaleGroups restarts the running processes of the groups, so that they get their new environment.
func (a *Agent) restartStaleGroups(ctx context.Context, groups []string) {
	unlock, err := a.processMu.lock(ctx)
	if err != nil { // The daemon is shutting down.
		return
	}
	defer unlock()
	for _, name := range groups {
		// Skip a group that was removed, or that another change has already restarted.
		if g, err := a.sup.Group(name); err != nil || !a.hasStaleEnv(g) {
			continue
		}
		ran, err := a.stopRunning(ctx, name, reasonInput, "user input changed")
		if err != nil {
			a.log.Error("cannot stop an application, so it keeps its old environment", "application", name, "error", err)
			continue
		}
		// The processes of a node that is being unregistered must stay stopped.
		if a.currentRegistration().state == agent.Unconfiguring {
			return
		}
		a.startInPlace(ctx, name, ran)
	}
}

// startInPlace starts processes of a group on this node. The cluster orders them if the group has a start sequence.
func (a *Agent) startInPlace(ctx context.Context, group string, list []supervisor.Process) {
	view := a.cluster.View()
	if !view.OrdersStartOf(group) {
		a.start(ctx, list)
		return
	}
	request := cluster.RunSequence{Application: group}
	var jobs []supervisor.Process
	for _, p := range list {
		if view.Process(p.Spec.Namespec()).FollowsSequence() {
			request.Targets = append(request.Targets, cluster.SequenceTarget{Process: p.Spec.Name, Node: view.Self.Nick})
		} else {
			jobs = append(jobs, p)
		}
	}
	if _, err := a.cluster.Ask(ctx, request); err != nil {
		a.log.Warn("the cluster cannot start an application in sequence", "application", group, "error", err)
		a.start(ctx, list)
		return
	}
	a.start(ctx, jobs)
}
