package rollout

import (
	"encoding/json"
	"slices"
	"testing"
)

// save stores the state of a node as a checkpoint with changes, like the real driver.
func (w *world) save(h *host) {
	saved := h.core.Saved()
	changes := saved.ChangesSince(h.checkpoint)
	h.disk, _ = json.Marshal(changes.Apply(h.checkpoint))
	if changes.Outdate(h.checkpoint) {
		h.checkpoint = saved
		h.checkpoints++
	}
	w.checkCheckpoint(h, saved)
}

// checkCheckpoint checks that an older daemon, which reads only the checkpoint, could take over after a crash.
func (w *world) checkCheckpoint(h *host, saved Saved) {
	for _, r := range saved.Rollouts {
		held, old := saved.Inventories[r.Subject], h.checkpoint.Inventories[r.Subject]
		complete := h.checkpoint.rolloutOf(r.Subject).Complete()
		isEnding := r.Phase == Committing || r.Phase == Launching
		switch {
		case isEnding && (complete.Is(r.From) || complete.Is(r.To)):
		case !complete.Is(r.Complete()) || !old.Committed.Is(held.Committed):
			w.violate("an older daemon on %s would run an outdated version of %s", h.name, r.Subject)
		case slices.ContainsFunc(held.Retained, func(v Version) bool { return !slices.ContainsFunc(old.Retained, v.Is) }):
			w.violate("an older daemon on %s would delete a version of %s", h.name, r.Subject)
		}
		task := h.core.tasks[r.Subject]
		if (task.Action == Migrate || task.Action == RunAfter) && !old.Report.covers(&task.Rollout) {
			w.violate("an older daemon on %s would repeat a command of %s", h.name, r.Subject)
		}
	}
}

func TestDeployNeedsOneCheckpoint(t *testing.T) {
	w := newWorld(1, 3)
	w.run()
	w.deploy(t, "shop")
	master, subject := w.nodes[0], NewSubject(App, "shop")
	for _, h := range w.nodes {
		h.checkpoints = 0
	}
	request := Request{Subject: subject, To: Version{Sum: "next"}, Nodes: []string{"n1", "n2", "n3"}, Parallel: 1}
	if _, err := master.core.Start(request, Epoch(master.core.Saved().Rollouts, subject), w.time()); err != nil {
		t.Fatal(err)
	}
	w.applyEffects(master)
	w.run()
	for _, h := range w.nodes {
		if got := h.checkpoint.Inventories[subject].Committed.Sum; h.checkpoints != 1 || got != "next" {
			t.Errorf("%s has written %d checkpoints, the last with %q, want one with the new version", h.name, h.checkpoints, got)
		}
	}
}
