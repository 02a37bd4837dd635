package rollout

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"testing"
)

// save stores the state of a node as a checkpoint with changes, like the real driver.
func (w *world) save(h *host) {
	saved := h.core.Saved()
	changes := saved.ChangesSince(h.checkpoint)
	stored := changes.Apply(h.checkpoint)
	h.disk, _ = json.Marshal(stored)
	w.checkStored(h, stored)
	if changes.Outdate(h.checkpoint) {
		h.checkpoint = saved
		h.checkpoints++
	}
	w.checkCheckpoint(h, saved)
}

// checkStored checks that no change of a subject has bypassed its stamp.
func (w *world) checkStored(h *host, stored Saved) {
	for subject, r := range h.core.rollouts {
		if !reflect.DeepEqual(r, stored.rolloutOf(subject)) ||
			!reflect.DeepEqual(h.core.inventories[subject], stored.Inventories[subject]) {
			w.violate("%s has stored an outdated state of %s", h.name, subject)
		}
	}
}

// checkCheckpoint checks that a daemon that can read only the checkpoint could take over after a crash.
func (w *world) checkCheckpoint(h *host, saved Saved) {
	for _, r := range saved.Rollouts {
		held, old := saved.Inventories[r.Subject], h.checkpoint.Inventories[r.Subject]
		complete := h.checkpoint.rolloutOf(r.Subject).Complete()
		isEnding := r.Phase == Committing || r.Phase == Launching
		switch {
		case isEnding && (complete.Is(r.From) || complete.Is(r.To)):
		case !complete.Is(r.Complete()) || !old.Committed.Is(held.Committed):
			w.violate("from its checkpoint, %s would run an outdated version of %s", h.name, r.Subject)
		case slices.ContainsFunc(held.Retained, func(v Version) bool { return !slices.ContainsFunc(old.Retained, v.Is) }):
			w.violate("from its checkpoint, %s would delete a version of %s", h.name, r.Subject)
		}
		task := h.core.tasks[r.Subject]
		if (task.Action == Migrate || task.Action == RunAfter) && !old.Report.covers(&task.Rollout) {
			w.violate("from its checkpoint, %s would repeat a command of %s", h.name, r.Subject)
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

func TestUnchangedSubjectsAreNeitherCopiedNorCompared(t *testing.T) {
	const apps = 500
	c := &Core{rollouts: map[Subject]*Rollout{}, inventories: map[Subject]Inventory{}}
	for i := range apps {
		subject := NewSubject(App, fmt.Sprint("review", i))
		c.setRollout(subject, &Rollout{Request: Request{Subject: subject}, Phase: Done})
		c.setInventory(subject, Inventory{})
	}
	checkpoint := c.Saved()
	c.setInventory(NewSubject(App, "review1"), Inventory{Repair: true})
	c.setRollout(NewSubject(App, "review2"), nil)
	var changes Changes
	if n := testing.AllocsPerRun(5, func() { changes = c.Saved().ChangesSince(checkpoint) }); n > apps/10 {
		t.Errorf("finding the changes among %d apps takes %.0f allocations", apps, n)
	}
	if len(changes.Rollouts) != 0 || len(changes.Inventories) != 1 || len(changes.Dropped) != 1 {
		t.Errorf("changes = %+v, want one inventory and one dropped roll-out", changes)
	}
}
