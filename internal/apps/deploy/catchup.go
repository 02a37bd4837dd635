package deploy

import (
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// backoff is a timer whose pauses double from firstPause to longestPause. The zero value is stopped.
type backoff struct {
	due   <-chan time.Time // nil while the timer is stopped
	pause time.Duration
}

const firstPause, longestPause = 2 * time.Second, 5 * time.Minute

// start starts the next pause, unless one is running.
func (b *backoff) start() {
	if b.due == nil {
		b.pause = min(max(2*b.pause, firstPause), longestPause)
		b.due = time.After(b.pause)
	}
}

// retryCatchUps runs retryCatchUp for each subject whose version this node has failed to install. Each subject has
// its own backoff, so one that keeps failing does not delay the others.
func (d *driver) retryCatchUps() {
	isRetrying := map[rollout.Subject]bool{}
	ended := make(chan rollout.Subject)
	for {
		now := d.snapshot()
		for subject, h := range now.Inventories {
			if h.Behind != "" && !isRetrying[subject] {
				isRetrying[subject] = true
				d.spawn(func() {
					d.retryCatchUp(subject)
					select {
					case ended <- subject:
					case <-d.ctx.Done():
					}
				})
			}
		}
		select {
		case <-now.stale:
		case subject := <-ended:
			delete(isRetrying, subject)
		case <-d.ctx.Done():
			return
		}
	}
}

// retryCatchUp retries with backoff until this node has installed the cluster's version of a subject. The backoff is
// reset once the programs have started, because the prepare command may need one of them.
func (d *driver) retryCatchUp(subject rollout.Subject) {
	var timer backoff
	for started := d.deps.Started; ; {
		now := d.snapshot()
		h := now.Inventories[subject]
		if h.Behind == "" {
			return
		}
		if !h.MayRetry {
			timer.start()
		}
		select {
		case <-now.stale:
		case <-started:
			started = nil
			timer = backoff{}
		case <-timer.due:
			timer.due = nil
			d.dispatch(func(c *rollout.Core) { c.RetrySubject(subject) })
		case <-d.ctx.Done():
			return
		}
	}
}

// maintainArchives fetches missing release archives at startup and after each verification of the disk. It
// retries with backoff.
func (p *Part) maintainArchives() {
	var timer backoff
	for {
		lacksRelease := p.releases.restoreArchives()
		lacksApp := p.apps.restoreArchives()
		if lacksRelease || lacksApp {
			timer.start()
		} else {
			timer = backoff{}
		}
		select {
		case <-p.verified:
		case <-timer.due:
			timer.due = nil
		case <-p.ctx.Done():
			return
		}
	}
}

// DescribeCatchUp returns a clause that names the version which this node must install before it starts its
// programs. It returns "" if the programs are not waiting for a version.
func (d *driver) DescribeCatchUp() string {
	select {
	case <-d.deps.startGate:
		return ""
	default:
	}
	now := d.snapshot()
	for _, r := range now.Rollouts {
		if now.Inventories[r.Subject].Unsure && !rollout.IsOfApp(r) {
			return "the node first catches up with " + r.Subject.Title(r.Complete())
		}
	}
	return ""
}

// problems returns, for the doctor command, the nodes that lack the current version of a set or a release.
func (p *Part) problems() (found []doctor.Problem) {
	add := func(severity doctor.Severity, problem, hint string) {
		found = append(found, doctor.Problem{
			Severity: severity,
			Check:    doctor.Behind,
			Problem:  base.OneLine(problem),
			Hint:     hint,
		})
	}
	if reason := p.DescribeCatchUp(); reason != "" {
		add(doctor.Warning, "no program has started, because "+reason,
			"wait for it; a release has to be fetched and prepared")
		found[len(found)-1].Grace = catchUpGrace
	}
	findings := p.verifyDisk(statusRequest{})
	p.mu.Lock()
	now, others, late := p.snapshot(), p.core.NodesBehind(), p.core.LateApps()
	p.mu.Unlock()
	for _, r := range now.Rollouts {
		hint := "remove the cause; the node tries again by itself, and at once after supervisorctl reread there"
		if r.Subject.Kind() != rollout.Set {
			hint += ". If no node has the code any more, as after a restore, deploy it again"
		} else {
			hint += ". If no node has an intact copy of the set, apply it again. " +
				"You can apply a folder that was set aside, if its content is right"
		}
		h := now.Inventories[r.Subject]
		f := findings[r.Subject]
		title := r.Subject.Title(r.Complete())
		first := len(found)
		switch {
		case h.Behind != "" && f.missing != "" && r.Subject.Kind() == rollout.Set:
			add(doctor.Error, p.deps.NodeName+" cannot take "+title+": "+h.Behind+"; "+f.missing, hint)
		case h.Behind != "":
			add(doctor.Error, p.deps.NodeName+" cannot take "+title+": "+h.Behind, hint)
		case slices.Contains(late, r.Subject):
			add(doctor.Warning, "this node starts no replica of "+r.Subject.Name()+", because it first catches up with "+title,
				"wait for it; the version has to be fetched and prepared")
			found[len(found)-1].Grace = catchUpGrace
		case f.missing != "":
			add(doctor.Error, "this node lacks "+title+": "+f.missing, "wait until the node has repaired it")
		case f.changed != "":
			add(doctor.Error, "this node does not use "+title+": "+f.changed, f.hint)
		case f.undone != "":
			add(doctor.Warning, title+": "+f.undone, f.hint)
		case p.apps.hasLostArchive(r, h), p.releases.hasLostArchive(r, h):
			add(doctor.Warning, "the archive of "+title+" is missing or damaged, and this node cannot fetch it",
				"deploy it again; new nodes and repairs need the archive")
		}
		if len(found) > first {
			identifyBehind(&found[first], r.Subject, p.deps.NodeName)
			found[first].Shared = h.Behind != ""
			if p.canHavePeers() {
				found[first].At = p.identifier(p.deps.NodeName)
			}
		}
		for _, node := range slices.Sorted(maps.Keys(others[r.Subject])) {
			add(doctor.Error, node+" cannot take "+title+": "+others[r.Subject][node], hint)
			last := &found[len(found)-1]
			identifyBehind(last, r.Subject, node)
			last.At, last.Shared = p.identifier(node), true
		}
	}
	return found
}

// catchUpGrace is how long a node may fetch and prepare the versions that it has missed before that is an error.
const catchUpGrace = time.Hour

// identifyBehind completes the problem of a node that lacks a version, so that all nodes give it the same key.
func identifyBehind(p *doctor.Problem, subject rollout.Subject, node string) {
	p.Instance = subject.Kind() + " " + subject.Name() + " on " + node
	if subject.Kind() == rollout.App {
		p.App = subject.Name()
	}
}
