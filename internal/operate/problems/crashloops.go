package problems

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// loopsFile stores the recent crashes of the local processes.
	loopsFile = "crash-loops.json"
	// loopsPause is the least time between two writes of that file.
	loopsPause = 5 * time.Second
)

// storedLoops is the content of loopsFile.
type storedLoops struct {
	Symptoms []doctor.Symptom `json:"symptoms"`
}

// restoreLoops reads the crash loops of the previous daemon. It must be called before the first event.
func (c *symptomCollector) restoreLoops() {
	_ = c.deps.State.Load(loopsFile, &c.stored) // Without the file, the crashes are counted from zero.
	c.log.Restore(c.stored.Symptoms, time.Now())
}

// keepLoops stores the crash loops after they have changed, until ctx ends.
func (c *symptomCollector) keepLoops(ctx context.Context) {
	defer c.storeLoops()
	for {
		select {
		case <-c.changed:
			c.storeLoops()
		case <-ctx.Done():
			return
		}
		wakeup.Sleep(ctx, loopsPause)
	}
}

func (c *symptomCollector) storeLoops() {
	c.mu.Lock()
	loops := doctor.CrashLoops(c.log.List(time.Now()), time.Now())
	c.mu.Unlock()
	loops = loops[:min(len(loops), maxSymptoms)]
	if slices.EqualFunc(loops, c.stored.Symptoms, func(a, b doctor.Symptom) bool { return a.Last.Equal(b.Last) }) {
		return
	}
	if err := c.deps.State.Claim(); err != nil {
		return // A crash must not add a second problem to a daemon that runs without a state folder.
	}
	c.stored.Symptoms = loops
	c.deps.State.KeepTransient(loopsFile, c.stored)
}

// peerLoops remembers the crash loops of replicas while the node that has seen them is down. The zero value is ready to
// use.
type peerLoops struct {
	mu sync.Mutex
	// last has the symptoms of the last summary, by nick.
	last map[string][]doctor.Symptom
	// requireLogin is from the same summary. The evidence of those nodes stays hidden from anonymous callers.
	requireLogin []string
}

// complete adds the remembered loops of the unknown nodes to a summary.
func (p *peerLoops) complete(s *summary) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, nick := range s.Unknown {
		if len(s.Symptoms[nick]) == 0 {
			loops := doctor.CrashLoops(p.last[nick], time.Now())
			s.setSymptoms(nick, slices.DeleteFunc(loops, func(s doctor.Symptom) bool { return !s.IsReplica }))
			if len(s.Symptoms[nick]) > 0 && slices.Contains(p.requireLogin, nick) && !slices.Contains(s.RequireLogin, nick) {
				s.RequireLogin = append(slices.Clip(s.RequireLogin), nick)
			}
		}
	}
	p.last, p.requireLogin = s.Symptoms, s.RequireLogin
}
