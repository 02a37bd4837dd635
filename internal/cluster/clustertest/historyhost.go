package clustertest

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
	"github.com/supvisors/supvisors/rules"
)

const (
	// Every version of every app has one program, historyProgram, with historyCount replicas.
	historyProgram = "web"
	historyCount   = 2
	// flawedPrefix begins the hash of a version that fails its trial.
	flawedPrefix = "flawed"
)

// historyHost imitates internal/apps/deploy for several apps on one node. Unlike appDriver, it does not replace
// replicas when their version changes.
type historyHost struct {
	rolloutNode
	story *historyStory
	// installed holds the hash of each app's version. It models the node's disk, so it survives a power cut.
	installed map[string]string
	// state is the roll-out state that the node has saved last.
	state rollout.Saved
	// isReady is true once the node may start programs after its boot.
	isReady bool
	// ownSecret is the secret of an app that the host must set aside when it joins, or "".
	ownSecret string
}

func newHistoryHost(s *historyStory, n *Node) *historyHost {
	h := &historyHost{story: s, installed: map[string]string{}}
	h.rolloutNode = newRolloutNode(n, h)
	return h
}

// boot starts the daemon with the options that the join command writes, or standalone if the host has not joined.
func (h *historyHost) boot() {
	s := h.story
	cfg := s.cfg.Core
	if slices.Contains(s.members.hosts, h) {
		cfg.Discovery = true
		cfg.Members = s.members.identities()
		cfg.Sync = cluster.SyncOptions{rules.SyncList: true, rules.SyncTimeout: true}
		h.SetNodeList(nil)
	} else {
		cfg.IsStandalone = true
		h.SetNodeList([]string{h.label})
	}
	s.cfg.Overrides[h.label] = &cfg
	if s.hasWrongClocks {
		h.JumpClock(storytest.Value(s.choices, "clock jump", -time.Hour, 0, time.Hour))
	}
	h.isReady = false
	for _, section := range h.sections {
		section.IsOutdated = true
		section.isDropping = false
	}
	h.startCores()
}

func (h *historyHost) powerOff() {
	h.stopRollouts()
	h.Kill()
}

func (h *historyHost) poll() bool {
	if h.rollouts != nil && h.rollouts.Ready() && !h.isReady {
		h.isReady = true
		h.markOutdated()
	}
	return h.rolloutNode.poll()
}

func (h *historyHost) isBusy() bool {
	isRunning := func(r rollout.Rollout) bool { return !r.Phase.Ended() }
	return !h.isReady || slices.ContainsFunc(h.state.Rollouts, isRunning) || len(h.rollouts.Running()) > 0
}

func (h *historyHost) wallTime() time.Time { return h.clock().Add(h.wallOffset) }

func (h *historyHost) peer(nick string) *rolloutNode {
	return &h.story.hosts[h.w.Node(nick).index].rolloutNode
}

// rolloutOf returns the latest roll-out of an app, which is zero if the node knows none.
func (h *historyHost) rolloutOf(app string) *rollout.Rollout {
	for i := range h.state.Rollouts {
		if r := &h.state.Rollouts[i]; r.Subject.Name() == app {
			return r
		}
	}
	return &rollout.Rollout{}
}

func (h *historyHost) handleSaved(saved rollout.Saved) {
	for _, r := range saved.Rollouts {
		before := h.rolloutOf(r.Subject.Name())
		if before.ID == r.ID && !before.Phase.Ended() && r.Phase.Ended() && h.rollouts.IsActiveMaster() {
			if request, isNeeded := r.KeepSettings(h.core.View().Settings); isNeeded {
				h.SendRequest(request)
			}
		}
	}
	h.state = saved
	h.markOutdated()
	h.story.acknowledgeRollouts(h)
}

// markOutdated tells the cluster core for which apps the node may not get replicas.
func (h *historyHost) markOutdated() {
	for _, s := range h.sections {
		r := h.rolloutOf(s.Group)
		if isOutdated := !h.isReady || r.IsOutdated(h.label, h.state.Inventories[r.Subject]); isOutdated != s.IsOutdated {
			s.IsOutdated = isOutdated
			h.step(cluster.LocalProgram{Program: s.ReplicatedProgram})
		}
	}
}

func (h *historyHost) runTask(r *routine, task rollout.Task) rollout.Outcome {
	ro := &task.Rollout
	app := ro.Subject.Name()
	outcome := rollout.Outcome{Retained: task.Inventory.Retained}
	switch task.Action {
	case rollout.Prepare, rollout.Commit:
		r.sleep(h.w.between(0, time.Second))
	case rollout.Try, rollout.Rollback, rollout.Adopt:
		h.install(r, app, task.Version)
		r.sleep(h.w.between(0, 2*time.Second))
		if strings.HasPrefix(task.Version.Sum, flawedPrefix) {
			outcome.Err = errors.New("the version does not start")
		}
	case rollout.Launch:
		if ro.Phase == rollout.Launching && ro.IsRemoval() {
			reset := settings.Record{Key: settings.Key{Application: app, Kind: settings.Reset}}
			if err := h.ask(r, cluster.ChangeSettings{Records: []settings.Record{reset}, Clock: ro.Clock}); err != nil {
				outcome.Failing = []string{err.Error()}
			}
		}
	}
	return outcome
}

// install switches an app to a version. The zero version removes the app's program.
func (h *historyHost) install(r *routine, app string, v rollout.Version) {
	switch old := h.findSection(programOf(app)); {
	case old == nil && v.Number > 0:
		p := process.ReplicatedProgram{Group: app, Program: historyProgram, ReadAt: h.wallTime().UnixMicro()}
		p.Count = historyCount
		h.sections = append(h.sections, &section{ReplicatedProgram: p, behavior: appBehavior})
		h.step(cluster.LocalProgram{Program: p})
	case old != nil && v.Number == 0:
		h.dropReplicas(r, old)
		h.sections = slices.DeleteFunc(slices.Clone(h.sections), func(s *section) bool { return s == old })
		h.step(cluster.LocalProgramRemoved{Name: old.Name()})
	}
	h.installed[app] = v.Sum
}

func programOf(app string) process.Namespec {
	return process.Namespec{Group: app, Process: historyProgram}
}
