package rollout

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

// world simulates a cluster of cores with one clock and a network that delays, duplicates and loses updates.
// Elections are simplified: each node notices membership changes after a delay, and treats the reachable node
// with the smallest name as the Master.
type world struct {
	// replicas and claims are copied into each request.
	replicas []cluster.ReplicaChange
	claims   []DomainClaim
	// soak is copied into each request, and pace into those of apps.
	soak time.Duration
	pace Pace
	// hasSpares gives each request for an app a spare, on one node after another.
	hasSpares bool
	// hasBadPages makes the site check fail for every third version.
	hasBadPages bool
	// migrationTime prolongs each Migrate task.
	migrationTime time.Duration
	// setsMigrate gives each set a prepare_once command.
	setsMigrate bool
	// progressDelay is the longest delay of an update that is not urgent.
	progressDelay time.Duration
	// isLossless is true if the network loses nothing between nodes that reach each other.
	isLossless bool

	rand  *rand.Rand
	now   time.Duration
	queue []planned
	nodes []*host
	// side models a partition: two nodes reach each other if they have the same value.
	side map[string]bool
	log  []string
	// fault describes the first violated invariant, or is empty.
	fault string

	// bad maps the hash of a version to the node on which its programs fail.
	bad map[string]string
	// tried maps the hash of a version to the nodes on which its trial succeeded.
	tried    map[string][]string
	migrated map[string]bool
	// ready maps the hash of a version to the nodes on which its soak began.
	ready map[string][]string
	// sites maps the hash of a version to true once a site check of it has run to its end.
	sites map[string]bool
	// check is called for each task that starts.
	check func(h *host, t Task)
	// onSend is called for each message.
	onSend func(Message)
	// decide, if not nil, may change the outcome of a task.
	decide func(Task, *Outcome)
}

type planned struct {
	at time.Duration
	do func()
}

// host is a simulated node with its disk.
type host struct {
	name  string
	takes bool
	// core is nil while the node is down.
	core  *Core
	seen  []string
	tasks map[Subject]*running

	disk []byte
	uses map[Subject]Version
	// prepared holds the hashes of the versions that the node has prepared.
	prepared map[string]bool
	onReady  func()

	// checkpoint is the part of disk that remains if the changes are damaged, and checkpoints counts its writes.
	checkpoint  Saved
	checkpoints int
	// isStandalone is true if the node runs without a cluster.
	isStandalone bool
	// isUpgraded makes the next start of the node an in-place upgrade.
	isUpgraded bool
	// isEmpty is true if the node has no process to soak.
	isEmpty bool
	// skew is how far the node's wall clock is ahead.
	skew time.Duration
}

type running struct {
	Task
	cancel    func()
	isSoaking bool
}

func newWorld(seed uint64, size int) *world {
	w := &world{
		rand:     rand.New(rand.NewPCG(seed, 7)),
		side:     map[string]bool{},
		bad:      map[string]string{},
		tried:    map[string][]string{},
		migrated: map[string]bool{},
		ready:    map[string][]string{},
		sites:    map[string]bool{},
		soak:     2 * time.Second,
		check:    func(*host, Task) {},
		onSend:   func(Message) {},

		progressDelay: 5 * time.Second,
	}
	for i := range size {
		w.nodes = append(w.nodes, &host{
			name:     fmt.Sprint("n", i+1),
			takes:    true,
			disk:     []byte("{}"),
			uses:     map[Subject]Version{},
			prepared: map[string]bool{},
		})
	}
	for _, h := range w.nodes {
		w.boot(h)
	}
	return w
}

func (w *world) note(format string, args ...any) {
	w.log = append(w.log, fmt.Sprintf("%7.3f ", w.now.Seconds())+fmt.Sprintf(format, args...))
}

func (w *world) violate(format string, args ...any) {
	w.note("VIOLATION: "+format, args...)
	if w.fault == "" {
		w.fault = fmt.Sprintf(format, args...) + "\n" + strings.Join(w.log, "\n")
	}
}

func (w *world) wallClock(h *host) time.Time { return time.Unix(1e6, 0).Add(w.now + h.skew) }

func (w *world) upTo(d time.Duration) time.Duration { return time.Duration(w.rand.Int64N(int64(d))) }

func (w *world) after(d time.Duration, do func()) {
	i, _ := slices.BinarySearchFunc(w.queue, w.now+d+1, func(p planned, at time.Duration) int { return int(p.at - at) })
	w.queue = slices.Insert(w.queue, i, planned{w.now + d, do})
}

// run processes events until none is left. It reports a violation if the cluster never becomes idle.
func (w *world) run() { w.runUntil(func() bool { return false }) }

func (w *world) runUntil(done func() bool) {
	for steps := 0; len(w.queue) > 0 && w.fault == "" && !done(); steps++ {
		next := w.queue[0]
		w.queue, w.now = w.queue[1:], next.at
		next.do()
		if steps > 100_000 {
			w.violate("the cluster does not come to rest")
		}
	}
}

func (w *world) host(name string) *host {
	return w.nodes[slices.IndexFunc(w.nodes, func(h *host) bool { return h.name == name })]
}

func (w *world) reaches(from, to *host) bool {
	return to.core != nil && w.side[from.name] == w.side[to.name]
}

func (w *world) boot(h *host) {
	var saved Saved
	if err := json.Unmarshal(h.disk, &saved); err != nil {
		panic(err)
	}
	cfg := Config{
		Self:    h.name,
		NewID:   func() string { return fmt.Sprint(w.rand.Uint64()) },
		Accepts: func(Subject) bool { return h.takes },
	}
	cfg.IsStandalone, cfg.Upgraded = func() bool { return h.isStandalone }, h.isUpgraded
	for _, other := range w.nodes {
		if other != h {
			cfg.Peers = append(cfg.Peers, other.name)
		}
	}
	w.note("%s starts", h.name)
	h.isUpgraded = false
	h.checkpoint = saved
	h.core, h.seen, h.tasks = New(cfg, saved), nil, map[Subject]*running{}
	w.later(h, 10*time.Second, h.core.StopWaiting)
	w.regroup()
}

func (w *world) kill(h *host) {
	w.note("%s is killed", h.name)
	h.core = nil
	w.regroup()
}

// regroup lets each node detect, after a random delay, which other nodes it can reach.
func (w *world) regroup() {
	for _, h := range w.nodes {
		w.later(h, w.upTo(3*time.Second), func() {
			master := h.name
			h.seen = nil
			for _, other := range w.nodes {
				if other != h && w.reaches(h, other) {
					h.seen, master = append(h.seen, other.name), min(master, other.name)
				}
			}
			h.core.SetMembers(master, h.seen)
		})
	}
}

// later delivers an event to a node after a delay, unless the node has crashed or restarted by then.
func (w *world) later(h *host, d time.Duration, event func()) {
	core := h.core
	w.after(d, func() {
		if core != nil && h.core == core {
			core.SetTime(w.time())
			event()
			w.applyEffects(h)
		}
	})
}

func (w *world) applyEffects(h *host) {
	ready := h.core.Ready()
	before := maps.Clone(h.core.rollouts)
	e := h.core.Effects()
	w.checkMajority(h, before)
	w.checkMigrationsAreKnown()
	if e.Save {
		w.save(h)
	}
	for _, name := range e.Notify {
		w.send(h, w.host(name), 0)
	}
	for _, name := range e.NotifyLater {
		w.later(h, w.upTo(w.progressDelay), func() { w.send(h, w.host(name), 0) })
	}
	for _, t := range e.Start {
		w.start(h, t)
	}
	for _, subject := range e.Cancel {
		h.tasks[subject].cancel()
	}
	for _, r := range h.core.Saved().Rollouts {
		w.checkPace(&r)
		w.checkSpares(&r)
		w.checkSite(&r)
		if r.Phase >= Committing && slices.ContainsFunc(r.Nodes, func(node string) bool {
			return !slices.Contains(w.tried[r.To.Sum], node) && r.TakesPart(node) && !r.IsFinal
		}) {
			w.violate("%s is complete, but was good on %v only", r.Subject.Title(r.To), w.tried[r.To.Sum])
		}
	}
	if !ready && h.core.Ready() && h.onReady != nil {
		h.onReady()
	}
}

func (w *world) start(h *host, t Task) {
	subject, id := t.Rollout.Subject, t.Rollout.ID
	w.note("%s: action %d with %s, phase %d of %v", h.name, t.Action, subject.Title(t.Version), t.Rollout.Phase, id)
	if h.tasks[subject] != nil {
		w.violate("%s has two tasks for %s", h.name, subject)
	}
	w.check(h, t)
	out, takes := Outcome{Retained: t.Inventory.Retained}, w.upTo(time.Second)
	switch t.Action {
	case Prepare:
		h.prepared[t.Version.Sum] = true
	case Migrate:
		if w.migrated[t.Version.Sum] {
			w.violate("prepare_once runs twice")
		}
		w.migrated[t.Version.Sum] = true
		takes += w.migrationTime
	case Try:
		if !h.prepared[t.Version.Sum] {
			w.violate("%s tries a version that it has not prepared", h.name)
		}
		h.uses[subject], takes = t.Version, takes+t.Rollout.Soak
		if w.bad[t.Version.Sum] == h.name {
			out.Err = errors.New("web is FATAL")
		}
	case CheckSite:
		out.Failing = w.badPagesOf(t.Version)
	case Rollback, Adopt:
		h.uses[subject], h.prepared[t.Version.Sum] = t.Version, true
	}
	if w.decide != nil {
		w.decide(t, &out)
	}
	task := &running{Task: t}
	end := func() {
		if h.tasks[subject] != task {
			return
		}
		delete(h.tasks, subject)
		if task.isSoaking {
			h.core.SetSoaking(subject, false)
		}
		if t.Action == Try && out.Err == nil {
			w.tried[t.Version.Sum] = append(w.tried[t.Version.Sum], h.name)
		}
		if t.Action == CheckSite && out.Err == nil {
			w.sites[t.Version.Sum] = true
		}
		h.core.Finished(subject, out)
	}
	task.cancel = func() {
		out.Err = errors.New("cancelled")
		w.later(h, w.upTo(time.Second), end)
	}
	h.tasks[subject] = task
	if t.Action == Try {
		w.later(h, takes-t.Rollout.Soak, func() { w.beginSoak(h, task) })
	}
	w.later(h, takes, end)
}

// order requests the roll-out of a new version on h, for all nodes that h can reach.
func (w *world) order(h *host, subject Subject, parallel int, bad string) (Rollout, error) {
	o := Request{
		Subject:  subject,
		To:       Version{Sum: fmt.Sprint("sum", len(w.bad))},
		Parallel: parallel,
		Soak:     w.soak,
	}
	o.Replicas = w.replicas
	o.Claims = w.claims
	w.bad[o.To.Sum] = bad
	for _, other := range w.nodes {
		if other.takes && (other == h || slices.Contains(h.seen, other.name)) {
			o.Nodes = append(o.Nodes, other.name)
		}
	}
	if subject.Kind() == App && len(o.Nodes) > 0 {
		o.Migrator = o.Nodes[0]
		o.AfterNodes = o.Nodes
		o.CodeNodes = o.Nodes
		o.Pace = w.pace
		if w.hasSpares {
			o.Replicas = changeWithSpare(o.Nodes[len(w.bad)%len(o.Nodes)])
		}
	}
	if subject.Kind() == Set && w.setsMigrate && len(o.Nodes) > 0 {
		o.Migrator = o.Nodes[0]
	}
	if o.mayMigrate() {
		o.MigrationTimeout = migrationTimeout
	}
	r, err := h.core.Start(o, Epoch(h.core.Saved().Rollouts, subject), w.wallClock(h))
	w.note("%s is asked for %s, bad on %q: %v, %v", h.name, subject, bad, r.ID, err)
	w.applyEffects(h)
	return r, err
}

// checkIdle checks the invariants of a cluster that is fully connected and idle.
func (w *world) checkIdle() {
	want := w.nodes[0].core.Saved().Rollouts
	for _, h := range w.nodes {
		saved := h.core.Saved()
		if !slices.EqualFunc(saved.Rollouts, want, func(a, b Rollout) bool {
			return a.compare(&b) == 0 && slices.Equal(a.Displaced, b.Displaced)
		}) {
			w.violate("%s and n1 do not agree: %+v, %+v", h.name, saved.Rollouts, want)
		}
		for _, r := range saved.Rollouts {
			held := saved.Inventories[r.Subject]
			switch {
			case !r.Phase.Ended():
				w.violate("%s does not end: %+v", r.Subject, r)
			case h.takes && (!h.uses[r.Subject].Is(r.Complete()) || !held.InUse().Is(r.Complete())):
				w.violate("%s stays at %+v in place of %+v", h.name, h.uses[r.Subject], r.Complete())
			case held.Trial != nil || held.NeedsPrune || !h.core.Ready():
				w.violate("%s has not finished: %+v", h.name, held)
			}
		}
	}
}
