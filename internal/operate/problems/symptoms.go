package problems

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// maxSymptoms limits the failures in a report. Problems with older failures lack their evidence.
const maxSymptoms = 100

// symptomCollector collects the symptoms of the local processes. It is safe for concurrent use.
type symptomCollector struct {
	deps   *Deps
	growth growthFinder
	// changed is signaled when log may have changed. stored belongs to keepLoops.
	changed chan struct{}
	stored  storedLoops

	mu     sync.Mutex // mu is never held during I/O, because the processes wait for handleEvent.
	log    doctor.SymptomLog
	proofs doctor.ProofLog
	// quoted has the last result of addOutput by process, so that each crash report is read once. It is never modified.
	quoted map[string]doctor.Symptom
}

func newSymptomCollector(deps *Deps) *symptomCollector {
	return &symptomCollector{
		deps:    deps,
		log:     doctor.SymptomLog{},
		proofs:  doctor.ProofLog{},
		changed: make(chan struct{}, 1),
	}
}

func (c *symptomCollector) handleEvent(ev event.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	hadSymptoms := len(c.log) > 0
	switch ev := ev.(type) {
	case event.StateChanged:
		c.log.RecordState(&ev.Info, ev.Spec, c.deps.Scheduler.View().Settings, time.Now())
		c.proofs.Record(&ev.Info, ev.From, ev.Spec, time.Now())
	case event.HealthChanged:
		c.proofs.Record(&ev.Info, ev.Info.State, ev.Spec, time.Now())
		c.log.RecordHealth(&ev.Info, c.deps.Scheduler.View().Settings, time.Now())
	case event.ProcessRemoved:
		c.log.RecordRemoval(ev.Info.Namespec(), time.Now())
	case event.GroupRemoved:
		c.proofs.ForgetGroup(ev.Group)
		for name := range c.log {
			if name.Group == ev.Group {
				c.log.RecordRemoval(name, time.Now())
			}
		}
	default:
		return
	}
	if hadSymptoms || len(c.log) > 0 {
		wakeup.Send(c.changed)
	}
}

// collect returns the current symptoms. It may read from the disk.
func (c *symptomCollector) collect(ctx context.Context) []doctor.Symptom {
	c.mu.Lock()
	all, quoted := c.log.List(time.Now()), c.quoted
	c.proofs.Annotate(all)
	c.mu.Unlock()
	slices.SortStableFunc(all, func(a, b doctor.Symptom) int { return b.Last.Compare(a.Last) })
	all = all[:min(len(all), maxSymptoms)]
	quoted = addOutput(all, quoted, c.deps.Crashes)
	c.mu.Lock()
	c.quoted = quoted
	c.mu.Unlock()
	all = slices.Concat(all, c.growth.find(ctx, c.deps.Supervisor.Processes))
	if c.deps.Cluster != nil {
		for i := range all {
			all[i].At = c.deps.Cluster.View().Self.Identifier
		}
	}
	return all
}

// reportDelay is how long after a crash its report may still be missing from the store.
const reportDelay = 5 * time.Second

// addOutput completes each crash from the newest report of its process, unless known has the same crash. It returns the
// crashes that need no further search.
func addOutput(all []doctor.Symptom, known map[string]doctor.Symptom, store *crash.Store) map[string]doctor.Symptom {
	settled := map[string]doctor.Symptom{}
	wanted := map[string]*doctor.Symptom{}
	for i := range all {
		s := &all[i]
		switch was := known[s.Process]; {
		case s.Kind != doctor.SymptomCrash:
		case was.Last.Equal(s.Last):
			s.Text, s.HasReport, s.Output = was.Text, was.HasReport, was.Output
			settled[s.Process] = was
		default:
			wanted[s.Process] = s
		}
	}
	if len(wanted) == 0 {
		return settled
	}
	began := time.Now() // The search itself can outlast reportDelay on a busy host.
	isSelected := map[string]bool{}
	reports := store.SelectNewest(len(wanted), func(name string) bool {
		isNewest := wanted[name] != nil && !isSelected[name]
		isSelected[name] = true
		return isNewest
	})
	for _, report := range reports {
		if s := wanted[report.Name]; !report.When().Before(s.First.Add(-time.Second)) {
			s.HasReport = true
			s.Output = doctor.Excerpt(report.Output)
			if report.Cause != "" {
				s.Text += "; " + report.Cause
			}
		}
	}
	for name, s := range wanted {
		if began.Sub(s.Last) > reportDelay {
			settled[name] = *s
		}
	}
	return settled
}
