package rollout

import (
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
}

func (p Report) answers(r *Rollout) bool { return p.Rollout == r.ID && p.Phase == r.Phase }

// covers reports whether the report is about this phase of a roll-out or a later one.
func (p Report) covers(id ID, phase Phase) bool { return p.Rollout == id && p.Phase >= phase }

// Action is the kind of a task.
type Action int

// The actions. The first three can be cancelled, and a daemon that ends during one of them does not repeat it. All others must bear repetition.
const (
	Prepare Action = iota + 1 // fetch the version and make it ready
	Migrate                   // run what one node runs for all
	Try                       // change to the version, and fail unless the programs stay good for Soak
	Undo                      // change back to the settled version
	Settle                    // put the rest of the version in force: its rules
	Adopt                     // prepare a complete version if it is not kept, change to it and settle it
	Tidy                      // remove old versions and withdrawn ones
	Launch                    // start the new applications
)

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
}

// ErrNoSource marks the error of a task that no node could send the content for.
var ErrNoSource = errors.New("no node could send it")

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
			if task.Action <= Try && (task.Rollout.ID != r.ID || task.Rollout.Phase != r.Phase) && !slices.Contains(c.out.Cancel, subject) {
				c.out.Cancel = append(c.out.Cancel, subject)
			}
			continue
		}
		action, version := c.catchUp(r, h)
		if action == 0 && c.ready {
			action, version = c.duty(r, h), r.To
		}
		switch {
		case action != 0:
			c.start(Task{action, version, *r, h})
		case c.hasNothingLeft(r, h):
			c.report(r, h, "")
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
	case t.Rollout != r.ID, r.Phase >= Settling, r.reverts(c.cfg.Self), !t.Good && !c.ready:
		return Undo, h.Settled
	default:
		return 0, Version{}
	}
	takesPart := r.Phase <= Reverting && slices.Contains(r.Nodes, c.cfg.Self) && c.ready
	if h.Settled.Is(complete) || takesPart || h.Behind != "" && h.BehindOf == r.ID || !c.cfg.Takes(r.Subject) {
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
	case h.Report.covers(r.ID, r.Phase):
	case r.Phase == Launching && c.master == c.cfg.Self:
		return Launch
	case turn < 0:
	case r.Phase == Preparing:
		return Prepare
	case r.Phase == Migrating && turn == 0:
		return Migrate
	case r.Phase == Changing && turn < r.Turn:
		return Try
	}
	return 0
}

// hasNothingLeft reports whether the Master waits to hear that this node is idle.
func (c *Core) hasNothingLeft(r *Rollout, h Holding) bool {
	return (r.Phase == Reverting || r.Phase == Settling) && h.Trial == nil && !h.Report.answers(r) && slices.Contains(r.Nodes, c.cfg.Self)
}

func (c *Core) start(t Task) {
	r, h := &t.Rollout, t.Holding
	if t.Action <= Try {
		h.Report = Report{r.ID, r.Phase, interrupted}
	}
	if t.Action == Try {
		h.Trial = &Trial{Rollout: r.ID, Version: t.Version}
	}
	h.Unsure = t.Action == Undo || t.Action == Adopt
	h.Untidy = h.Untidy || t.Action <= Try || t.Action == Adopt
	c.tasks[r.Subject], c.holdings[r.Subject] = t, h
	c.out.Start, c.out.Save = append(c.out.Start, t), true
}

// Finished says that the task of a subject has ended.
func (c *Core) Finished(subject Subject, o Outcome) {
	t, h, problem := c.tasks[subject], c.holdings[subject], ""
	delete(c.tasks, subject)
	if o.Err != nil {
		problem = o.Err.Error()
	}
	r := &t.Rollout
	switch h.Unsure = false; t.Action {
	case Try:
		h.Trial, h.Since = &Trial{r.ID, t.Version, o.Err == nil}, o.Time
	case Undo:
		h.Trial, h.Since = nil, o.Time
	case Settle:
		h.settle(t.Version)
	case Adopt:
		if h.Behind, h.BehindOf, h.Lacks = problem, r.ID, errors.Is(o.Err, ErrNoSource); o.Err == nil {
			h.settle(t.Version)
			h.Since = o.Time
			defer c.Retry() // a section may have moved from this set to one that was refused for it
		}
	case Tidy:
		h.Kept, h.Untidy = o.Kept, false
	}
	if t.Action <= Try || t.Action == Launch || t.Action == Undo && r.Phase == Reverting {
		c.report(r, h, problem)
		return
	}
	c.holdings[subject], c.out.Save = h, true
}

func (h *Holding) settle(v Version) {
	h.Settled, h.Trial, h.Behind = v, nil, ""
	h.Kept = slices.DeleteFunc(slices.Clone(h.Kept), func(kept Version) bool { return kept.Number == v.Number })
	if v.Number > 0 {
		h.Kept = append(h.Kept, v)
	}
}

func (c *Core) report(r *Rollout, h Holding, problem string) {
	h.Report = Report{r.ID, r.Phase, problem}
	c.holdings[r.Subject], c.out.Save = h, true
	c.tell(c.master)
}

// Retry lets a node that is behind try again, because its own configuration has changed.
func (c *Core) Retry() { c.retry(func(Holding) bool { return true }) }

func (c *Core) retry(wanted func(Holding) bool) {
	for subject, h := range c.holdings {
		if h.Behind != "" && wanted(h) {
			h.Behind = ""
			c.holdings[subject] = h
		}
	}
}
