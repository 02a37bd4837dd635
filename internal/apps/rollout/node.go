package rollout

import (
	"cmp"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

// Inventory describes which versions of a subject a node has. Its slices and its Trial are never modified in
// place, so copies may share them.
type Inventory struct {
	// Committed is the latest complete version that the node has installed.
	Committed Version `json:"settled"`
	// Trial, if not nil, is the version that the node runs instead of Committed.
	Trial *Trial `json:"trial,omitempty"`
	// Retained lists the complete versions on disk, from the least to the most recently used.
	Retained []Version `json:"kept,omitempty"`
	// Since is the Unix time at which the node last changed its version.
	Since int64 `json:"since,omitempty"`
	// Unsure is true while a Rollback or Adopt task is unfinished, so either version may be in use.
	Unsure bool `json:"unsure,omitempty"`
	// HasForeignMark is true if the node has undeployed an app of this name before it joined the cluster. The next Prune
	// task sets the mark of that app's data aside.
	HasForeignMark bool `json:"foreign_mark,omitempty"`
	// NeedsPrune is true if the disk may hold versions that are not listed in Retained.
	NeedsPrune bool   `json:"untidy,omitempty"`
	Report     Report `json:"report"`
	// Repair is true while the Committed version is missing from the disk.
	Repair bool `json:"repair,omitempty"`
	// Displacement is set until the node has set aside the versions that it brought from another cluster.
	Displacement Displacement `json:"displacement,omitzero"`
	// MayRetry is true if the node may try again to catch up, although Behind is set.
	MayRetry bool `json:"-"`
	// Behind is the reason why the node failed to install the complete version of the roll-out BehindOf.
	// HasNoSource is true if the reason is that no node could send the content.
	Behind      string `json:"-"`
	BehindOf    ID     `json:"-"`
	HasNoSource bool   `json:"-"`
	// commitOutcome is the outcome of the last Commit task, whose report follows the Prune task.
	commitOutcome Outcome
}

// Trial is a version that a node runs tentatively, until all nodes have proved healthy with it.
type Trial struct {
	Rollout   ID      `json:"rollout"`
	Version   Version `json:"version"`
	IsHealthy bool    `json:"good,omitempty"`
}

// InUse returns the version that the node's programs currently run.
func (h Inventory) InUse() Version {
	if h.Trial != nil {
		return h.Trial.Version
	}
	return h.Committed
}

// Report is the result of a node's task in one phase and stage of a roll-out.
type Report struct {
	Rollout ID     `json:"rollout"`
	Phase   Phase  `json:"phase"`
	Error   string `json:"error,omitempty"`
	Stage   Stage  `json:"stage,omitempty"`
	Round   int    `json:"round,omitempty"`
	// The Master adds Checked, the notes and Failing to the Rollout fields of the same names.
	Checked int `json:"judged,omitempty"`
	NoteList
	Failing []string `json:"failing,omitempty"`
	// LeftFiles repeats the entries of Failing that are about written files which the new version of an app lacks.
	LeftFiles []string `json:"left_files,omitempty"`
	// IsSick is true if Error is the fault of the node, and not of the version.
	IsSick bool `json:"sick,omitempty"`
	// Failure has the parts of Error. It is zero if Error is only a cause, or was stored without its parts.
	Failure progress.Failure `json:"failure,omitzero"`
}

// isCurrent reports whether the report belongs to the current phase and stage of the roll-out.
func (p Report) isCurrent(r *Rollout) bool {
	return p.Rollout == r.ID && p.Phase == r.Phase && p.Round == r.Round && p.Stage == r.Stage
}

// covers reports whether the report belongs to the current phase and stage of the roll-out, or to a later one.
func (p Report) covers(r *Rollout) bool {
	return p.Rollout == r.ID &&
		cmp.Or(cmp.Compare(p.Phase, r.Phase), cmp.Compare(p.Round, r.Round), cmp.Compare(p.Stage, r.Stage)) >= 0
}

// supersedes reports whether p replaces an older report from the same node. Within one stage, a failure
// replaces a success, because a process can still fail after its node has passed the health check.
func (p Report) supersedes(old Report) bool {
	order := cmp.Or(cmp.Compare(p.Phase, old.Phase), cmp.Compare(p.Round, old.Round), cmp.Compare(p.Stage, old.Stage))
	return p.Rollout != old.Rollout || order > 0 || order == 0 && p.Error != "" && old.Error == ""
}

// Action is the kind of a task.
type Action int

// These are the task actions. If the daemon exits during Prepare, Migrate, Try or RunAfter, the node reports a
// failure. All other actions must be safe to repeat.
const (
	// Prepare downloads the version and makes it ready to use.
	Prepare Action = iota + 1
	// Migrate runs the prepare_once command, which a single node runs for the whole cluster.
	Migrate
	// Try switches to the new version, and fails unless the programs stay healthy for the soak time.
	Try
	// Rollback switches the node back to its committed version.
	Rollback
	// Commit makes the trial version permanent and applies the rules that come with it.
	Commit
	// Adopt catches up with a complete version: it prepares the version unless it is already on disk, switches
	// to it and commits it.
	Adopt
	// Prune removes old and rolled-back versions from the disk.
	Prune
	// Launch starts the managed processes that should run but do not. Only the Master runs this task.
	Launch
	// Confirm checks the health of the processes that have started on this node since its Try task.
	Confirm
	// RunAfter runs the after command, which a single node runs for the whole cluster.
	RunAfter
	// ReplaceSpared gives the committed version to a replica that a Rollback or Adopt task had to leave serving.
	ReplaceSpared
	// CheckSite requests the front pages at the end of a roll-out. Only the Master runs this task.
	CheckSite
)

// runsOnce reports whether a task counts as failed if the daemon exits during it.
func (a Action) runsOnce() bool { return a <= Try || a == RunAfter }

// isCancellable reports whether a task is cancelled when its phase ends. A migration is never cancelled,
// because that could leave a database half migrated.
func (a Action) isCancellable() bool {
	return a == Prepare || a == Try || a == Launch || a == Confirm || a == ReplaceSpared || a == CheckSite
}

// Task is a unit of work for the driver, which calls Core.Finished when the work is done. At most one task runs
// for each subject.
type Task struct {
	Action  Action
	Version Version
	Rollout Rollout
	// Inventory is the node's inventory before the task started.
	Inventory Inventory
	// isHandedOver is true for a Launch or CheckSite task whose node is not the Master any more.
	isHandedOver bool
}

// Outcome is the result of a task.
type Outcome struct {
	Err error
	// IsSick is true if Err is the fault of the node, and not of the version.
	IsSick bool
	// Retained lists the versions that a Prune task has left on disk.
	Retained []Version
	// Time is the Unix time at which the task ended.
	Time int64
	// Notes, Failing, LeftFiles and Checked are copied into the node's Report.
	Notes     []progress.Note
	Failing   []string
	LeftFiles []string
	Checked   int
}

// ErrNoSource is wrapped by the error of a task that failed because no node could send the version's content.
var ErrNoSource = errors.New("no node could send the version's files")

// ErrUnchanged is wrapped by the error of a Rollback task that failed and left the rejected version in use.
var ErrUnchanged = errors.New("the version in use has not changed")

// interrupted is the error that a node saves when it starts a task. The real result overwrites it, so the error
// is only reported if the daemon exits during the task.
const interrupted = "the daemon ended or was upgraded in the middle of it"

// reportOf returns the latest report of a node. While a local task runs, its placeholder report is ignored.
func (c *Core) reportOf(node string, subject Subject) Report {
	if node != c.cfg.Self {
		return c.reports[node][subject]
	}
	if task, runs := c.tasks[subject]; runs && task.Action.runsOnce() {
		return Report{}
	}
	return c.inventories[subject].Report
}

// scheduleTasks starts the next local task of each subject, and cancels running tasks whose phase has ended.
func (c *Core) scheduleTasks() {
	if !c.isSynced {
		return
	}
	all := c.localRollouts()
	c.updateReadiness(all)
	for _, r := range all {
		c.forgetObsoleteCatchUp(r)
		subject, h := r.Subject, c.inventories[r.Subject]
		if task, runs := c.tasks[subject]; runs {
			// Cancel the task of a former Master. The task may be waiting for nodes that this node does not
			// reach, while the new Master waits for the next report of this node.
			if (task.Action == Launch || task.Action == CheckSite) && c.master != "" && c.master != c.cfg.Self {
				task.isHandedOver = true
				c.tasks[subject] = task
			}
			isObsolete := task.Rollout.ID != r.ID || task.Rollout.Phase != r.Phase || task.isHandedOver
			if task.Action.isCancellable() && isObsolete && !slices.Contains(c.out.Cancel, subject) {
				c.out.Cancel = append(c.out.Cancel, subject)
			}
			continue
		}
		action, version := c.catchUpTask(r, h)
		if action == 0 && c.ready {
			action = c.phaseTask(r, h)
			version = r.To
		}
		switch {
		case action != 0 && !c.paused:
			c.startTask(Task{Action: action, Version: version, Rollout: *r, Inventory: h})
		case action == 0 && c.needsIdleReport(r, h):
			c.report(r, h, h.commitOutcome)
		}
	}
}

// catchUpTask returns the action and version that bring this node to the version it should run, or action 0 if
// the node needs none. This is where a node decides on its own rollback.
func (c *Core) catchUpTask(r *Rollout, h Inventory) (Action, Version) {
	complete := r.Complete()
	awaitsRetry := h.Behind != "" && h.BehindOf == r.ID && !h.MayRetry
	switch t := h.Trial; {
	case h.IsDisplaced() && awaitsRetry:
		return 0, Version{}
	case h.IsDisplaced():
		return Adopt, Version{}
	case h.Unsure:
		return Rollback, h.Committed
	case t == nil:
	case t.IsHealthy && t.Version.Is(complete) && (t.Rollout != r.ID || r.Phase >= Committing):
		return Commit, complete
	// The trial version needs a rollback if it belongs to another roll-out, missed the commit, is being rolled
	// back by the Master, or was cut short by a restart of the daemon.
	case t.Rollout != r.ID, r.Phase >= Committing, r.isRollbackDue(c.cfg.Self),
		!t.IsHealthy && !c.ready && !c.resumed[r.Subject], !t.IsHealthy && !r.TakesPart(c.cfg.Self):
		return Rollback, h.Committed
	default:
		return 0, Version{}
	}
	takesPart := r.Phase <= RollingBack && r.TakesPart(c.cfg.Self) && c.hasCaughtUp(r.Subject)
	if h.Committed.Is(complete) && !h.Repair || takesPart || awaitsRetry || !c.cfg.Accepts(r.Subject) {
		return 0, Version{}
	}
	return Adopt, complete
}

// phaseTask returns the action that the current phase of the roll-out requires from this node, or 0 for none.
func (c *Core) phaseTask(r *Rollout, h Inventory) Action {
	turn := slices.Index(r.Nodes, c.cfg.Self)
	switch {
	case h.NeedsPrune && h.Trial == nil && r.Phase > RollingBack:
		return Prune
	case r.isCheckingSite():
		if c.master == c.cfg.Self && c.siteResults[r.Subject].rollout != r.ID {
			return CheckSite
		}
	case h.Report.covers(r):
	case r.Stage == Finishing:
		if r.AfterNode == c.cfg.Self && r.TakesPart(c.cfg.Self) {
			return RunAfter
		}
	case r.Stage == Starting, r.Phase == Launching && r.needsLaunch():
		if c.master == c.cfg.Self {
			return Launch
		}
	case !r.TakesPart(c.cfg.Self):
	case r.Stage == Confirming:
		return Confirm
	case r.Phase == Preparing:
		return Prepare
	case r.Phase == Migrating && r.migrator() == c.cfg.Self && !c.lacksWitnesses(r):
		return Migrate
	case r.Phase == Changing && turn < r.StartedNodes:
		return Try
	}
	return 0
}

// needsIdleReport reports whether the Master is waiting for this node to report that it has nothing left to do
// in a rollback or commit.
func (c *Core) needsIdleReport(r *Rollout, h Inventory) bool {
	isAwaited := (r.Phase == RollingBack || r.Phase == Committing) && r.Stage == InTurn
	return isAwaited && h.Trial == nil && !h.Report.covers(r) && slices.Contains(r.Nodes, c.cfg.Self)
}

func (c *Core) startTask(t Task) {
	r, h := &t.Rollout, t.Inventory
	if t.Action.runsOnce() {
		h.Report = Report{Rollout: r.ID, Phase: r.Phase, Stage: r.Stage, Error: interrupted}
	}
	if t.Action == Try {
		h.Trial = &Trial{Rollout: r.ID, Version: t.Version}
	}
	if t.Action == Launch && r.Phase == Changing && r.Round == 0 {
		c.launched[r.Subject] = r.ID
	}
	h.Unsure = t.Action == Rollback || t.Action == Adopt
	h.NeedsPrune = h.NeedsPrune || t.Action <= Try || t.Action == Adopt
	c.tasks[r.Subject] = t
	c.setInventory(r.Subject, h)
	c.out.Start = append(c.out.Start, t)
	c.out.Save = true
}

// Finished records the outcome of the subject's running task.
func (c *Core) Finished(subject Subject, o Outcome) {
	t, h := c.tasks[subject], c.inventories[subject]
	delete(c.tasks, subject)
	r, wasBehind := &t.Rollout, h.Behind
	h.Unsure = false
	switch t.Action {
	case Try:
		h.Trial = &Trial{Rollout: r.ID, Version: t.Version, IsHealthy: o.Err == nil}
		h.Since = o.Time
	case Rollback:
		h.Trial = nil
		h.Since = o.Time
		if errors.Is(o.Err, ErrUnchanged) {
			h.Repair = true
			h.markBehind(r.ID, o.Err)
		}
	case Commit:
		h.commit(t.Version)
		if r.Phase == Committing {
			h.commitOutcome = Outcome{Notes: o.Notes, Failing: o.Failing, LeftFiles: o.LeftFiles}
		}
	case Adopt:
		if o.Err != nil {
			h.markBehind(r.ID, o.Err)
			break
		}
		if h.IsDisplaced() {
			h = Inventory{}
		}
		h.commit(t.Version)
		h.Since = o.Time
		// A configuration section may have moved out of this set into another set, which was rejected as a
		// duplicate and can be installed now.
		defer c.Retry()
	case Prune:
		h.Retained = o.Retained
		h.NeedsPrune = false
		h.HasForeignMark = h.HasForeignMark && (o.Err != nil || !t.Inventory.HasForeignMark)
	}
	c.setInventory(subject, h)
	c.out.Save = true
	if h.Behind != wasBehind || t.Action == Migrate && r.mayMigrate() {
		c.notifyAll()
	}
	switch {
	case t.Action.runsOnce(), t.Action == Rollback && r.Phase == RollingBack && r.Stage == InTurn:
		c.report(r, h, o)
	case t.isHandedOver: // The task has ended early, so its outcome says nothing about the version.
	case t.Action == CheckSite:
		c.siteResults[subject] = siteResult{rollout: r.ID, Outcome: o}
	// Do not overwrite a failure that ProcessFailed has already reported.
	case (t.Action == Launch || t.Action == Confirm) && !h.Report.covers(r):
		c.report(r, h, o)
	}
}

// ProcessFailed reports that a local process failed after this node had passed its health check. The failure
// causes a rollback, unless the trial of the version has already ended.
func (c *Core) ProcessFailed(subject Subject, id ID, err error) {
	r, h := c.rollouts[subject], c.inventories[subject]
	if r == nil || r.ID != id || r.Phase != Changing || r.IsFinal || h.Trial == nil || !h.Trial.IsHealthy {
		return
	}
	// A report for the last stage covers all earlier stages, so the node gets no further task in this phase.
	h.Report = Report{Rollout: id, Phase: Changing, Round: r.Round, Stage: Confirming}
	h.Report.setError(err)
	c.setInventory(subject, h)
	c.out.Save = true
	c.notify(c.master)
}

func (h *Inventory) markBehind(of ID, err error) {
	h.Behind = err.Error()
	h.BehindOf = of
	h.HasNoSource = errors.Is(err, ErrNoSource)
	h.MayRetry = false
}

func (h *Inventory) commit(v Version) {
	h.Committed = v
	h.Trial = nil
	h.Behind = ""
	h.Repair = false
	h.MayRetry = false
	h.Retained = slices.DeleteFunc(slices.Clone(h.Retained), func(kept Version) bool { return kept.Number == v.Number })
	if v.Number > 0 {
		h.Retained = append(h.Retained, v)
	}
}

// report stores this node's result for the current stage, and schedules an update to the Master.
func (c *Core) report(r *Rollout, h Inventory, o Outcome) {
	h.commitOutcome = Outcome{}
	h.Report = Report{
		Rollout:  r.ID,
		Phase:    r.Phase,
		Round:    r.Round,
		Stage:    r.Stage,
		NoteList: NoteList{}.with(o.Notes...),
		Failing:  o.Failing,
		Checked:  o.Checked,

		LeftFiles: o.LeftFiles,
	}
	if o.Err != nil {
		h.Report.setError(o.Err)
		h.Report.IsSick = o.IsSick
	}
	c.setInventory(r.Subject, h)
	c.out.Save = true
	c.notify(c.master)
}

// Repair records that the committed version of a subject is missing from the disk, so that the node installs
// the complete version again. It has no effect during a task or a trial of the subject, because the disk is
// then expected to differ.
func (c *Core) Repair(subject Subject) {
	h, isHeld := c.inventories[subject]
	if _, isBusy := c.tasks[subject]; !isHeld || isBusy || h.Trial != nil || h.Repair {
		return
	}
	h.Repair = true
	c.setInventory(subject, h)
	c.out.Save = true
}

// Retry allows the node to try again to install the versions that it failed to catch up with.
func (c *Core) Retry() { c.retry(func(Inventory) bool { return true }) }

// RetrySubject is like Retry for a single subject.
func (c *Core) RetrySubject(subject Subject) {
	if h := c.inventories[subject]; h.Behind != "" {
		h.MayRetry = true
		c.setInventory(subject, h)
	}
}

func (c *Core) retry(wanted func(Inventory) bool) {
	for subject, h := range c.inventories {
		if wanted(h) {
			c.RetrySubject(subject)
		}
	}
}

// RetrySpared starts a ReplaceSpared task. It has no effect unless the node has the complete version of the subject,
// and neither a task nor a roll-out of it is running.
func (c *Core) RetrySpared(subject Subject) {
	r, h := c.rollouts[subject], c.inventories[subject]
	_, isBusy := c.tasks[subject]
	if r == nil || isBusy || !c.ready || c.paused || !r.Phase.Ended() || h.Trial != nil || r.IsOutdated(c.cfg.Self, h) {
		return
	}
	c.startTask(Task{Action: ReplaceSpared, Version: h.Committed, Rollout: *r, Inventory: h})
}
