package clustertest

import (
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

// dataHost simulates how one node keeps the data of the sticky app. Data is a list of the numbers of writes.
type dataHost struct {
	*Node
	story *dataStory
	// mark, live, staged and aside are on disk.
	mark                sticky.Mark
	live, staged, aside []int
	// outdatedAt is when the node stored a claim for which it has no live data.
	outdatedAt time.Duration
	tasks      routines
	// isBusy is true during a move or a restore that the node leads.
	isBusy bool
}

func (h *dataHost) boot() {
	if h.core != nil {
		return
	}
	h.Start()
	h.store(func(m *sticky.Mark) { m.IsHeld = false })
	h.tasks.start(h.w, h.doDuties)
}

func (h *dataHost) cutPower() {
	h.tasks.kill()
	h.Kill()
}

// store changes the mark on disk, and publishes it.
func (h *dataHost) store(change func(*sticky.Mark)) {
	if h.hasCurrentData() {
		h.outdatedAt = h.w.now
	}
	change(&h.mark)
	h.w.logf(h.Node, "stores %+v", h.mark)
	h.step(cluster.LocalDataMark{App: stickyApp, Mark: h.mark})
	h.story.passPoint()
}

func (h *dataHost) hasCurrentData() bool {
	return !h.mark.Live.IsZero() && h.mark.Live.Is(h.mark.Known)
}

func (h *dataHost) placement() sticky.Placement { return h.core.View().DataPlacement(stickyApp) }

func (h *dataHost) runsApp() bool {
	return h.core != nil && slices.ContainsFunc(h.procs, func(ch *child) bool { return ch.info.PID != 0 })
}

func (h *dataHost) isAppGone() bool { return len(h.procs) == 0 }

// dueDuty returns the next duty, unless that has to wait for the app to stop.
func (h *dataHost) dueDuty() sticky.Duty {
	duty := h.mark.NextDuty(h.placement())
	if (duty == sticky.SetAside || duty == sticky.Install) && !h.isAppGone() {
		return sticky.NoDuty
	}
	return duty
}

func (h *dataHost) doDuties(r *routine) {
	for {
		r.await(func() bool { return h.dueDuty() != sticky.NoDuty })
		h.awaitDisk(r)
		h.store(h.doDuty)
	}
}

func (h *dataHost) doDuty(m *sticky.Mark) {
	switch h.dueDuty() {
	case sticky.Learn:
		m.Known = h.placement().Claim
	case sticky.Unmark:
		m.Live = sticky.Claim{}
	case sticky.SetAside:
		h.aside = append(h.aside, h.live...)
		h.live, m.Live = nil, sticky.Claim{}
	case sticky.Install:
		h.live, m.Live = h.staged, m.Staged
		h.staged, m.Staged = nil, sticky.Claim{}
	case sticky.DropStaged:
		h.staged, m.Staged = nil, sticky.Claim{}
	}
}

func (h *dataHost) awaitDisk(r *routine) {
	r.sleep(h.w.between(time.Millisecond, 300*time.Millisecond))
}

// lead runs a move or a restore, unless the node is down or busy.
func (h *dataHost) lead(change func(*routine)) {
	if h.core == nil {
		return
	}
	h.tasks.start(h.w, func(r *routine) {
		if !h.isBusy {
			h.isBusy = true
			defer func() { h.isBusy = false }()
			change(r)
		}
	})
}

func (h *dataHost) nextClaim(to *dataHost) sticky.Claim {
	id := strconv.FormatUint(h.w.rnd.Uint64(), 36)
	return sticky.NextClaim(h.placement(), h.core.View().DataMarks(stickyApp), to.label, id)
}

// stage stores data beside the app's folders, and reports whether the node has accepted its claim.
func (h *dataHost) stage(claim sticky.Claim, data []int) bool {
	if !h.mark.MayStage(claim) {
		return false
	}
	h.staged = slices.Clone(data)
	h.store(func(m *sticky.Mark) { m.Staged = claim })
	return true
}

// move does the source's steps of a move, if the node is the data node.
func (h *dataHost) move(r *routine, to *dataHost) {
	before := h.placement()
	if to == h || !before.IsSticky() || !before.Admits(h.label) {
		return
	}
	claim := h.nextClaim(to)
	h.store(func(m *sticky.Mark) { m.IsHeld = true })
	r.await(h.isAppGone)
	h.story.passPoint()
	h.awaitDisk(r)
	isStaged := h.mark.Live.Is(before.Claim) && h.w.linked(h.Node, to.Node) && to.stage(claim, h.live)
	r.sleep(h.w.delay())
	isConfirmed := isStaged && h.w.linked(h.Node, to.Node)
	h.awaitDisk(r)
	h.store(func(m *sticky.Mark) {
		if isConfirmed && m.Known.Is(before.Claim) {
			m.Known = claim
		}
		m.IsHeld = false
	})
}

// restore makes the node the data node, with the data of a snapshot.
func (h *dataHost) restore(r *routine, snapshot []int) {
	claim := h.nextClaim(h)
	h.awaitDisk(r)
	if h.mark.MayStage(claim) {
		h.staged = slices.Clone(snapshot)
		h.store(func(m *sticky.Mark) { m.Staged, m.Known = claim, claim })
	}
}
