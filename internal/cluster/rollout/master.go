package rollout

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process/caller"
)

// ErrNoMaster says that this node is not the Master, or has not yet heard from all nodes.
var ErrNoMaster = errors.New("the cluster has no Master that has heard from all nodes")

// ErrOvertaken says that another roll-out began after the order was planned.
var ErrOvertaken = errors.New("another roll-out came after the plan")

// BusyError says which roll-out has to end first.
type BusyError struct{ Rollout }

// Error implements error.
func (e *BusyError) Error() string {
	text := e.Subject.Title(e.To) + " is being rolled out"
	if by := e.By.String(); by != "" {
		text += " by " + by
	}
	return text
}

// Busy returns the error for a roll-out that keeps the subject from beginning one, nil if there is none.
func Busy(all []Rollout, subject Subject) error {
	for _, r := range all {
		if !r.Phase.Ended() && r.Subject.excludes(subject) {
			return &BusyError{r}
		}
	}
	return nil
}

// Epoch returns a number that grows with each roll-out that could change the plan for a subject.
func Epoch(all []Rollout, subject Subject) (epoch int) {
	for _, r := range all {
		if r.Subject.excludes(subject) {
			epoch += r.ID.Serial
		}
	}
	return epoch
}

// Begin starts a roll-out that was planned at an Epoch. A new version gets a number above all earlier ones, and at least the number that it has.
func (c *Core) Begin(o Order, epoch int, now time.Time) (Rollout, error) {
	all := c.Saved().Rollouts
	switch busy := Busy(all, o.Subject); {
	case len(o.Nodes) == 0:
		return Rollout{}, errors.New("no node takes part")
	case busy != nil:
		return Rollout{}, busy
	case !c.Leads():
		return Rollout{}, ErrNoMaster
	case epoch != Epoch(all, o.Subject):
		return Rollout{}, ErrOvertaken
	}
	for _, node := range c.Strangers() {
		if slices.Contains(o.Nodes, node) {
			return Rollout{}, fmt.Errorf("%s and the Master have sets or releases of different clusters", node)
		}
	}
	c.claimIdentity()
	r := Rollout{ID: ID{Serial: 1, Began: now.UnixMilli(), Master: c.cfg.Self}, Order: o, Phase: Preparing}
	if last := c.rollouts[o.Subject]; last != nil {
		r.ID.Serial, r.From, r.FromID, r.Greatest = last.ID.Serial+1, last.Complete(), last.completeID(), last.Greatest
		r.From.Author = last.AuthorOf(r.From)
	}
	r.To.Author = o.By
	if o.Again {
		r.Phase = Changing
	} else {
		r.To.Number, r.To.User, r.To.Since = max(o.To.Number, r.Greatest+1), o.By.User, now.Unix()
		if o.To.Restores == 0 {
			r.To.Replaces = r.From.Number
		}
	}
	r.Greatest = max(r.Greatest, r.To.Number)
	for _, node := range o.Nodes { // it has answered the plan, so it was upgraded
		delete(c.unable, node)
	}
	c.merge(r)
	return r, nil
}

// Abort makes the roll-out of a subject go back, and returns it.
func (c *Core) Abort(subject Subject, by caller.Caller) (r Rollout, err error) {
	known := c.rollouts[subject]
	if known == nil || known.Phase > Reverting {
		return r, errors.New("the roll-out is ending or has ended; try again")
	}
	r = *known
	if r.Phase.advances() {
		r.withdraw("", "--back was asked for")
		if name := by.String(); name != "" {
			r.Text += " by " + name
		}
		c.merge(r)
	}
	return r, nil
}

// Leads reports whether this node is the Master and knows all that the others know.
func (c *Core) Leads() bool {
	for node := range c.up {
		if !c.heard[node] {
			return false
		}
	}
	return c.master == c.cfg.Self
}

func (c *Core) isUp(node string) bool {
	return node == c.cfg.Self || c.up[node] && !c.unable[node] && !c.isStranger(node)
}

// lead moves each roll-out on by one step, if it can. It reports whether one has moved.
func (c *Core) lead() (moved bool) {
	if !c.Leads() {
		return false
	}
	for _, subject := range c.subjects() {
		r := *c.rollouts[subject]
		c.step(&r)
		if r.compare(c.rollouts[subject]) > 0 {
			c.merge(r)
			moved = true
		}
	}
	return moved
}

func (c *Core) step(r *Rollout) {
	switch r.Phase {
	case Preparing:
		if c.await(r, r.Nodes) == len(r.Nodes) {
			r.Phase = Migrating
		}
	case Migrating:
		if c.await(r, []string{r.migrator()}) == 1 {
			r.Phase = Changing
		}
	case Changing:
		c.change(r)
	case Reverting:
		c.revert(r)
	case Settling:
		if !slices.ContainsFunc(r.Nodes, func(node string) bool {
			return c.isUp(node) && !c.reportOf(node, r.Subject).answers(r)
		}) {
			// Processes may have ended with a lost node, so the Master starts what is missing once more.
			r.Phase, r.Confirmed = Launching, r.Confirmed && !c.hasLostNode(r)
		}
	case Launching:
		if r.Confirmed {
			r.Phase = Done
		} else if report := c.reportOf(c.cfg.Self, r.Subject); report.answers(r) {
			r.Phase = Done
			r.Text = report.Error
			r.takeOutput(c.cfg.Self, report)
		}
	}
}

// withdraw begins the rollback. The culprit is the node that has caused it, if any.
func (r *Rollout) withdraw(culprit, reason string) {
	r.Phase = Reverting
	r.Stage = InTurn
	r.Culprit = culprit
	r.Text = reason
	r.Failing = nil
}

// takeOutput adds the notes and the failing processes of a report. It leaves the former slices unchanged, because
// snapshots share them.
func (r *Rollout) takeOutput(node string, report Report) {
	r.Judged += report.Judged
	for _, text := range report.Notes {
		r.Notes = append(slices.Clip(r.Notes), Note{Node: node, Stage: r.Stage, Text: text})
	}
	for _, text := range report.Failing {
		if !slices.Contains(r.Failing, text) {
			r.Failing = append(slices.Clip(r.Failing), text)
		}
	}
}

// await counts the nodes that have done their task of this phase. If one has failed or is lost, the roll-out goes back and the count is -1.
func (c *Core) await(r *Rollout, nodes []string) (good int) {
	for _, node := range nodes {
		report := c.reportOf(node, r.Subject)
		switch answered := report.answers(r); {
		case answered && report.Error == "":
			good++
		case answered:
			r.withdraw(node, report.Error)
			return -1
		case !c.isUp(node):
			r.withdraw(node, "the node was lost")
			return -1
		}
	}
	return good
}

// change moves the phase Changing on. A node counts from its turn to the end of the phase, so a failure on a node
// that was good still causes the rollback.
func (c *Core) change(r *Rollout) {
	for _, node := range r.Nodes[:r.Turn] {
		report := c.reportOf(node, r.Subject)
		if report.Rollout == r.ID && report.Phase == Changing && report.Stage != Starting && report.Error != "" {
			r.withdraw(node, report.Error)
			return
		}
	}
	switch r.Stage {
	case InTurn:
		c.giveTurns(r)
	case Starting:
		c.awaitStarts(r)
	default:
		c.awaitConfirmations(r)
	}
}

// giveTurns lets further nodes change. The first node changes alone.
func (c *Core) giveTurns(r *Rollout) {
	good := c.await(r, r.Nodes[r.Good:r.Turn])
	if good < 0 {
		return
	}
	busy := r.Turn - r.Good - good
	for _, node := range r.Nodes[r.Good:r.Turn] {
		report := c.reportOf(node, r.Subject)
		if !report.answers(r) {
			break
		}
		r.takeOutput(node, report)
		r.Good++
	}
	most := 1
	if r.Good > 0 {
		most = max(1, r.Parallel)
	}
	r.Turn += max(0, min(most-busy, len(r.Nodes)-r.Turn))
	if r.Good == len(r.Nodes) {
		r.Stage = Starting
	}
}

// awaitStarts waits until this node, the Master, has started the managed processes that are missing.
func (c *Core) awaitStarts(r *Rollout) {
	report := c.reportOf(c.cfg.Self, r.Subject)
	switch {
	case !report.answers(r):
	case report.Error != "":
		r.withdraw("", report.Error)
	default:
		r.takeOutput(c.cfg.Self, report)
		r.Stage = Confirming
	}
}

// awaitConfirmations ends the trial of the version when each node that is up has confirmed that it is still good.
func (c *Core) awaitConfirmations(r *Rollout) {
	for _, node := range r.Nodes {
		knowsStages := node == c.cfg.Self || c.news[node].KnowsStages
		if c.isUp(node) && knowsStages && !c.reportOf(node, r.Subject).answers(r) {
			return
		}
	}
	for _, node := range r.Nodes {
		if report := c.reportOf(node, r.Subject); report.answers(r) {
			r.takeOutput(node, report)
		} else if !c.isUp(node) {
			const warning = "warning: the node was lost after it was good; if only its daemon ended, its programs still run"
			r.takeOutput(node, Report{Notes: []string{warning}})
		} else {
			const warning = "warning: its earlier version of supvisors has judged nothing after its turn; upgrade it"
			r.takeOutput(node, Report{Notes: []string{warning}})
		}
	}
	r.Phase, r.Stage, r.Confirmed = Settling, InTurn, !c.hasLostNode(r)
}

// hasLostNode reports whether a node that takes part in a roll-out is down.
func (c *Core) hasLostNode(r *Rollout) bool {
	return slices.ContainsFunc(r.Nodes, func(node string) bool { return !c.isUp(node) })
}

// revert waits for the newest changed node to go back. A node that is down goes back when it returns.
func (c *Core) revert(r *Rollout) {
	if r.Undone == r.Turn {
		c.endRollback(r)
		return
	}
	node := r.Nodes[r.Turn-r.Undone-1]
	report := c.reportOf(node, r.Subject)
	if !report.answers(r) && c.isUp(node) {
		return
	}
	r.Undone++
	switch {
	case !report.answers(r):
		warning := "warning: the node is lost, and goes back when it returns; if only its daemon ended, its programs " +
			"may still run " + r.Subject.Title(r.To)
		r.takeOutput(node, Report{Notes: []string{warning}})
	case report.Error != "":
		r.addStuck(node, report.Error)
	}
}

// endRollback ends the phase Reverting once the Master has started again what ran before the roll-out.
func (c *Core) endRollback(r *Rollout) {
	switch {
	case r.Turn == 0:
		// No node has changed, but a migration may still run. It is never cancelled.
		if c.isUp(r.migrator()) && !c.reportOf(r.migrator(), r.Subject).answers(r) {
			return
		}
	case r.Stage == InTurn:
		r.Stage = Starting
		return
	default:
		report := c.reportOf(c.cfg.Self, r.Subject)
		if !report.answers(r) {
			return
		}
		if report.Error != "" {
			r.addStuck(c.cfg.Self, report.Error)
		}
	}
	r.Phase = Back
	r.Stage = InTurn
	if r.Stuck != "" {
		r.Phase = Failed
	}
}

func (r *Rollout) addStuck(node, reason string) {
	r.Stuck = strings.TrimSpace(fmt.Sprintf("%s\n%s: %s", r.Stuck, node, reason))
}
