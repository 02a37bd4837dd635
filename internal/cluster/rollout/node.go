package rollout

import (
	"cmp"
	"errors"
	"slices"
)

// Holding is what a node has of a subject. Its slices and its Trial never change.
type Holding struct {
	Settled Version   `json:"settled"`          // the last complete version that the node has taken
	Trial   *Trial    `json:"trial,omitempty"`  // is in use in place of Settled
	Kept    []Version `json:"kept,omitempty"`   // complete versions on the disk, in the order of their last use
	Since   int64     `json:"since,omitempty"`  // Unix time of the last change
	Unsure  bool      `json:"unsure,omitempty"` // an Undo or Adopt has not ended, so either version may be in use
	Untidy  bool      `json:"untidy,omitempty"` // the disk may have versions that are not in Kept
	Report  Report    `json:"report"`
	// Repair is true while the disk does not have the version that Settled names.
	Repair bool `json:"repair,omitempty"`
	// Retries is true if the node may try again to catch up, although Behind is set.
	Retries bool `json:"-"`
	// Behind says why the node could not take the complete version of the roll-out BehindOf. Lacks means that no node could send it.
	Behind   string `json:"-"`
	BehindOf ID     `json:"-"`
	Lacks    bool   `json:"-"`
}

// Trial is a version that a node uses before all nodes are good.
type Trial struct {
	Rollout ID      `json:"rollout"`
	Version Version `json:"version"`
	Good    bool    `json:"good,omitempty"`
}

// InUse returns the version that the programs of the node have.
func (h Holding) InUse() Version {
	if h.Trial != nil {
		return h.Trial.Version
	}
	return h.Settled
}

// Report says that a node has done its part in a phase.
type Report struct {
	Rollout ID     `json:"rollout"`
	Phase   Phase  `json:"phase"`
	Error   string `json:"error,omitempty"`
	Stage   Stage  `json:"stage,omitempty"`
	// The Master adds the following fields to those of the same names in the Rollout.
	Judged  int      `json:"judged,omitempty"`
	Notes   []string `json:"notes,omitempty"`
	Failing []string `json:"failing,omitempty"`
}

// answers reports whether the report is about the present phase and stage of a roll-out.
func (p Report) answers(r *Rollout) bool {
	return p.Rollout == r.ID && p.Phase == r.Phase && p.Stage == r.Stage
}

// covers reports whether the report is about the present phase and stage of a roll-out, or a later one.
func (p Report) covers(r *Rollout) bool {
	return p.Rollout == r.ID && cmp.Or(cmp.Compare(p.Phase, r.Phase), cmp.Compare(p.Stage, r.Stage)) >= 0
}

// supersedes reports whether the report replaces another one of the same node. A failure replaces a success in the
// same stage, because a process can fail after its node was good.
func (p Report) supersedes(old Report) bool {
	order := cmp.Or(cmp.Compare(p.Phase, old.Phase), cmp.Compare(p.Stage, old.Stage))
	return p.Rollout != old.Rollout || order > 0 || order == 0 && p.Error != "" && old.Error == ""
}

// Action is the kind of a task.
type Action int

// The actions. If the daemon ends during one of the first three, the node reports a failure. All others must bear
// repetition.
const (
	Prepare Action = iota + 1 // fetch the version and make it ready
	Migrate                   // run what one node runs for all
	Try                       // change to the version, and fail unless the programs stay good for Soak
	Undo                      // change back to the settled version
	Settle                    // put the rest of the version in force: its rules
	Adopt                     // prepare a complete version if it is not kept, change to it and settle it
	Tidy                      // remove old versions and withdrawn ones
	Launch                    // start the managed processes that should run and do not; only the Master does this
	Confirm                   // judge the processes that have started on this node since its Try
)

// isCancellable reports whether a task is cancelled when its phase ends. A migration is not: it could leave a
// database half changed.
func (a Action) isCancellable() bool { return a == Prepare || a == Try || a == Launch || a == Confirm }

// Task is work for the driver, which calls Finished after it. Each subject has one task at a time.
type Task struct {
	Action  Action
	Version Version
	Rollout Rollout
	Holding Holding // before the task
}

// Outcome is how a task has ended.
type Outcome struct {
	Err  error
	Kept []Version // that Tidy has left on the disk
	Time int64     // Unix time
	// The following fields go into the node's Report.
	Notes, Failing []string
	Judged         int
}

// ErrNoSource marks the error of a task that no node could send the content for.
var ErrNoSource = errors.New("no node could send it")

// ErrUnchanged marks the error of an Undo that has left the withdrawn version in use.
var ErrUnchanged = errors.New("the version in use has not changed")

// interrupted is the report of a task until it has ended.
const interrupted = "the daemon ended or was upgraded in the middle of it"

// reportOf returns the latest report of a node. The saved report of a task that still runs here does not count.
func (c *Core) reportOf(node string, subject Subject) Report {
	if node != c.cfg.Self {
		return c.reports[node][subject]
	}
	if task, runs := c.tasks[subject]; runs && task.Action <= Try {
		return Report{}
	}
	return c.holdings[subject].Report
}

// work starts the next task of each subject, and cancels those that are of no use any more.
func (c *Core) work() {
	if !c.informed {
		return
	}
	c.ready = c.ready || !slices.ContainsFunc(c.subjects(), func(s Subject) bool {
		action, _ := c.catchUp(c.rollouts[s], c.holdings[s])
		return action != 0
	})
	for _, subject := range c.subjects() {
		r, h := c.rollouts[subject], c.holdings[subject]
		if task, runs := c.tasks[subject]; runs {
			if task.Action.isCancellable() && (task.Rollout.ID != r.ID || task.Rollout.Phase != r.Phase) &&
				!slices.Contains(c.out.Cancel, subject) {
				c.out.Cancel = append(c.out.Cancel, subject)
			}
			continue
		}
		action, version := c.catchUp(r, h)
		if action == 0 && c.ready {
			action = c.duty(r, h)
			version = r.To
		}
		switch {
		case action != 0 && !c.paused:
			c.start(Task{Action: action, Version: version, Rollout: *r, Holding: h})
		case action == 0 && c.hasNothingLeft(r, h):
			c.report(r, h, Outcome{})
		}
	}
}

// catchUp returns the task that brings the node to the version that it should use. Programs do not start before there is none.
func (c *Core) catchUp(r *Rollout, h Holding) (Action, Version) {
	complete := r.Complete()
	switch t := h.Trial; {
	case h.Unsure:
		return Undo, h.Settled
	case t == nil:
	case t.Good && t.Version.Is(complete) && (t.Rollout != r.ID || r.Phase >= Settling):
		return Settle, complete
	case t.Rollout != r.ID, r.Phase >= Settling, r.reverts(c.cfg.Self), !t.Good && !c.ready && !c.resumed[r.Subject]:
		return Undo, h.Settled
	default:
		return 0, Version{}
	}
	takesPart := r.Phase <= Reverting && slices.Contains(r.Nodes, c.cfg.Self) && c.ready
	awaitsRetry := h.Behind != "" && h.BehindOf == r.ID && !h.Retries
	if h.Settled.Is(complete) && !h.Repair || takesPart || awaitsRetry || !c.cfg.Takes(r.Subject) {
		return 0, Version{}
	}
	return Adopt, complete
}

// duty returns the task that the phase of a roll-out has for this node, 0 for none.
func (c *Core) duty(r *Rollout, h Holding) Action {
	turn := slices.Index(r.Nodes, c.cfg.Self)
	switch {
	case h.Untidy && h.Trial == nil && r.Phase > Reverting:
		return Tidy
	case h.Report.covers(r):
	case r.Stage == Starting, r.Phase == Launching && !r.Confirmed:
		if c.master == c.cfg.Self {
			return Launch
		}
	case turn < 0:
	case r.Stage == Confirming:
		return Confirm
	case r.Phase == Preparing:
		return Prepare
	case r.Phase == Migrating && r.migrator() == c.cfg.Self:
		return Migrate
	case r.Phase == Changing && turn < r.Turn:
		return Try
	}
	return 0
}

// hasNothingLeft reports whether the Master waits to hear that this node is idle.
func (c *Core) hasNothingLeft(r *Rollout, h Holding) bool {
	isAwaited := (r.Phase == Reverting || r.Phase == Settling) && r.Stage == InTurn
	return isAwaited && h.Trial == nil && !h.Report.covers(r) && slices.Contains(r.Nodes, c.cfg.Self)
}

func (c *Core) start(t Task) {
	r, h := &t.Rollout, t.Holding
	if t.Action <= Try {
		h.Report = Report{Rollout: r.ID, Phase: r.Phase, Error: interrupted}
	}
	if t.Action == Try {
		h.Trial = &Trial{Rollout: r.ID, Version: t.Version}
	}
	h.Unsure = t.Action == Undo || t.Action == Adopt
	h.Untidy = h.Untidy || t.Action <= Try || t.Action == Adopt
	c.tasks[r.Subject], c.holdings[r.Subject] = t, h
	c.out.Start = append(c.out.Start, t)
	c.out.Save = true
}

// Finished says that the task of a subject has ended.
func (c *Core) Finished(subject Subject, o Outcome) {
	t, h := c.tasks[subject], c.holdings[subject]
	delete(c.tasks, subject)
	r, wasBehind := &t.Rollout, h.Behind
	h.Unsure = false
	switch t.Action {
	case Try:
		h.Trial = &Trial{Rollout: r.ID, Version: t.Version, Good: o.Err == nil}
		h.Since = o.Time
	case Undo:
		h.Trial = nil
		h.Since = o.Time
		if errors.Is(o.Err, ErrUnchanged) {
			h.Repair = true
			h.fallBehind(r.ID, o.Err)
		}
	case Settle:
		h.settle(t.Version)
	case Adopt:
		if o.Err != nil {
			h.fallBehind(r.ID, o.Err)
			break
		}
		h.settle(t.Version)
		h.Since = o.Time
		defer c.Retry() // a section may have moved from this set to one that was refused for it
	case Tidy:
		h.Kept = o.Kept
		h.Untidy = false
	}
	c.holdings[subject], c.out.Save = h, true
	if h.Behind != wasBehind {
		c.tellAll()
	}
	switch {
	case t.Action <= Try, t.Action == Undo && r.Phase == Reverting && r.Stage == InTurn:
		c.report(r, h, o)
	case (t.Action == Launch || t.Action == Confirm) && !h.Report.covers(r): // ProcessFailed may have come first
		c.report(r, h, o)
	}
}

// ProcessFailed says that a process of this node has failed after the node was good. It causes the rollback unless
// the trial of the version has ended.
func (c *Core) ProcessFailed(subject Subject, id ID, err error) {
	r, h := c.rollouts[subject], c.holdings[subject]
	if r == nil || r.ID != id || r.Phase != Changing || h.Trial == nil || !h.Trial.Good {
		return
	}
	// The last stage covers all others, so the node gets no further task in this phase.
	h.Report = Report{Rollout: id, Phase: Changing, Stage: Confirming, Error: err.Error()}
	c.holdings[subject], c.out.Save = h, true
	c.tell(c.master)
}

func (h *Holding) fallBehind(of ID, err error) {
	h.Behind, h.BehindOf, h.Lacks, h.Retries = err.Error(), of, errors.Is(err, ErrNoSource), false
}

func (h *Holding) settle(v Version) {
	h.Settled = v
	h.Trial = nil
	h.Behind = ""
	h.Repair = false
	h.Retries = false
	h.Kept = slices.DeleteFunc(slices.Clone(h.Kept), func(kept Version) bool { return kept.Number == v.Number })
	if v.Number > 0 {
		h.Kept = append(h.Kept, v)
	}
}

// report stores the result of this node's part in the present stage, and sends it to the Master.
func (c *Core) report(r *Rollout, h Holding, o Outcome) {
	h.Report = Report{
		Rollout: r.ID,
		Phase:   r.Phase,
		Stage:   r.Stage,
		Notes:   o.Notes,
		Failing: o.Failing,
		Judged:  o.Judged,
	}
	if o.Err != nil {
		h.Report.Error = o.Err.Error()
	}
	c.holdings[r.Subject], c.out.Save = h, true
	c.tell(c.master)
}

// Repair says that the disk lacks the settled version of a subject, so that the node adopts the complete version
// again. It has no effect while the node works on the subject, because the disk is then expected to differ.
func (c *Core) Repair(subject Subject) {
	h, isHeld := c.holdings[subject]
	if _, isBusy := c.tasks[subject]; !isHeld || isBusy || h.Trial != nil || h.Repair {
		return
	}
	h.Repair = true
	c.holdings[subject], c.out.Save = h, true
}

// Retry lets a node that is behind try again.
func (c *Core) Retry() { c.retry(func(Holding) bool { return true }) }

func (c *Core) retry(wanted func(Holding) bool) {
	for subject, h := range c.holdings {
		if h.Behind != "" && wanted(h) {
			h.Retries = true
			c.holdings[subject] = h
		}
	}
}
