package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Saved is the serializable state of a Core, which the daemon hands to its new binary during an upgrade. Times
// are relative to the call of Save. Pending client requests are not included, so clients have to repeat them.
type Saved struct {
	Now           moment             `json:"now"`
	Start         moment             `json:"start"`
	Thawed        moment             `json:"thawed,omitempty"`
	Wall          float64            `json:"wall"`
	Ticks         moment             `json:"ticks"`
	Seq           uint64             `json:"seq"`
	Shared        Modes              `json:"shared"`
	Aside         string             `json:"aside,omitempty"`
	SightAt       moment             `json:"sight_at"`
	Judged        bool               `json:"judged,omitempty"`
	Voters        []string           `json:"voters,omitempty"`
	TellBy        moment             `json:"tell_by"`
	Returned      bool               `json:"returned,omitempty"`
	Nodes         []savedNode        `json:"nodes"`
	Applications  []savedApplication `json:"applications"`
	Starter       savedSequencer     `json:"starter"`
	Stopper       savedSequencer     `json:"stopper"`
	AfterStop     []savedRestart     `json:"after_stop,omitempty"`
	Failures      savedFailures      `json:"failures"`
	Lost          []savedLoss        `json:"lost,omitempty"`
	Conciliated   []process.Namespec `json:"conciliated,omitempty"`
	ConciliatedAt moment             `json:"conciliated_at"`
	// Records is nil if an earlier release saved the state.
	Records  *savedRecords `json:"records,omitempty"`
	Recalled []Frozen      `json:"recalled,omitempty"`
}

// relativeTime is a time as an offset from the call of Save. It is nil for the zero time.
type moment *time.Duration

type savedRecords struct {
	List     []Record `json:"list,omitempty"`
	Clock    int64    `json:"clock,omitempty"`
	ReviewAt moment   `json:"review_at,omitempty"`
}

type savedNode struct {
	Identity  Identity      `json:"identity"`
	State     InstanceState `json:"state"`
	Epoch     string        `json:"epoch"`
	Seq       uint64        `json:"seq"`
	Modes     Modes         `json:"modes"`
	Tick      Tick          `json:"tick"`
	TickAt    moment        `json:"tick_at"`
	Clock     float64       `json:"clock"`
	ClockAt   moment        `json:"clock_at"`
	LocalTick Tick          `json:"local_tick"`
	Forced    []Forced      `json:"forced,omitempty"`
	Locks     []string      `json:"locks,omitempty"`
	Core      []string      `json:"core"`
	Standing  Standing      `json:"standing"`
	Ending    *Ending       `json:"ending,omitempty"`
	Spares    bool          `json:"spares,omitempty"`
	Drain     *Drain        `json:"drain,omitempty"`
	Found     bool          `json:"found,omitempty"`
	Joined    bool          `json:"joined,omitempty"`
	Alive     bool          `json:"alive,omitempty"`
	Unheard   bool          `json:"unheard,omitempty"`
	Silence   string        `json:"silence,omitempty"`
	Refuses   bool          `json:"refuses,omitempty"`
	Listens   bool          `json:"listens,omitempty"`
	Muted     string        `json:"muted,omitempty"`
	// Absence is nil if an earlier release saved the state.
	Absence *Absence `json:"absence,omitempty"`
	Trouble string   `json:"trouble,omitempty"`
	Differs string   `json:"differs,omitempty"`
	Rival   string   `json:"rival,omitempty"`
	Refused bool     `json:"refused,omitempty"`
	Fences  bool     `json:"fences,omitempty"`
	Revoked bool     `json:"revoked,omitempty"`
	CheckBy moment   `json:"check_by"`
}

type savedApplication struct {
	Name         string         `json:"name"`
	FormulaError string         `json:"formula_error,omitempty"`
	Processes    []savedProcess `json:"processes"`
}

type savedProcess struct {
	Infos     map[string]*ProcessInfo `json:"infos"`
	Assigned  string                  `json:"assigned,omitempty"`
	Args      string                  `json:"args,omitempty"`
	Heard     moment                  `json:"heard"`
	Overtaken bool                    `json:"overtaken,omitempty"`
	Overlap   moment                  `json:"overlap,omitempty"`
	Failover  *savedFailover          `json:"failover,omitempty"`
}

type savedFailover struct {
	FailedOn      []string `json:"failed_on"`
	IsDue         bool     `json:"due,omitempty"`
	IsSeekingNode bool     `json:"seeking_node,omitempty"`
	Rounds        int      `json:"rounds,omitempty"`
	Since         moment   `json:"since"`
}

type savedSequencer struct {
	Planned map[int][]savedJob `json:"planned"`
	Current []savedJob         `json:"current,omitempty"`
}

type savedJob struct {
	Application string                 `json:"application"`
	Planned     map[int][]savedCommand `json:"planned"`
	Current     []savedCommand         `json:"current,omitempty"`
	Started     []savedCommand         `json:"started,omitempty"`
	Strategy    rules.StartingStrategy `json:"strategy"`
	Spread      rules.Distribution     `json:"spread"`
	Among       []string               `json:"among,omitempty"`
	Refused     []savedRefusal         `json:"refused,omitempty"`
	StopAfter   bool                   `json:"stop_after,omitempty"`
	Kept        bool                   `json:"kept,omitempty"`
	Urgent      bool                   `json:"urgent,omitempty"`
	OnlyOn      string                 `json:"only_on,omitempty"`
}

type savedCommand struct {
	Namespec   process.Namespec       `json:"namespec"`
	Node       string                 `json:"node,omitempty"`
	Cause      Cause                  `json:"cause"`
	Strategy   rules.StartingStrategy `json:"strategy"`
	IgnoreExit bool                   `json:"ignore_exit,omitempty"`
	Args       string                 `json:"args,omitempty"`
	Begun      bool                   `json:"begun,omitempty"`
	Own        bool                   `json:"own,omitempty"`
	Yields     bool                   `json:"yields,omitempty"`
	Held       bool                   `json:"held,omitempty"`
	Waiting    bool                   `json:"waiting,omitempty"`
	Deadline   moment                 `json:"deadline"`
	Failed     []savedRefusal         `json:"failed,omitempty"`
}

type savedRefusal struct {
	Node   string `json:"node"`
	Why    string `json:"why"`
	Shared bool   `json:"shared,omitempty"`
}

type savedRestart struct {
	Application string                 `json:"application"`
	Process     string                 `json:"process,omitempty"`
	Cause       Cause                  `json:"cause"`
	Strategy    rules.StartingStrategy `json:"strategy"`
	Args        string                 `json:"args,omitempty"`
}

type savedFailures struct {
	Stop      []string           `json:"stop,omitempty"`
	Restart   []string           `json:"restart,omitempty"`
	Processes []process.Namespec `json:"processes,omitempty"`
	Open      []process.Namespec `json:"open,omitempty"`
}

type savedLoss struct {
	// Namespec has no process name if the entry is for the placeholder of an application.
	Namespec process.Namespec `json:"namespec"`
	At       moment           `json:"at"`
	Failed   bool             `json:"failed,omitempty"`
	Owed     bool             `json:"owed,omitempty"`
	Change   uint64           `json:"change,omitempty"`
}

// downReason returns the saved DownReason. Earlier releases saved none; an inactive node then counts as lost if
// it was in contact before or has a problem.
func (n *savedNode) absence() Absence {
	switch {
	case n.Absence != nil:
		return *n.Absence
	case n.State.active() || n.TickAt == nil && n.Trouble == "":
		return Absence{}
	}
	return Absence{Kind: WasLost, Reason: n.Trouble}
}

// mapSlice returns the results of applying f to each element. It returns nil for a nil list.
func each[T, S any](list []T, f func(T) S) []S {
	if list == nil {
		return nil
	}
	saved := make([]S, len(list))
	for i, v := range list {
		saved[i] = f(v)
	}
	return saved
}

func eachOf[T, S any](m map[int][]T, f func(T) S) map[int][]S {
	if m == nil {
		return nil
	}
	saved := make(map[int][]S, len(m))
	for key, list := range m {
		saved[key] = each(list, f)
	}
	return saved
}

func nameOf(n *node) string {
	if n == nil {
		return ""
	}
	return n.id.Identifier
}

func saveRefusal(r refusal) savedRefusal {
	return savedRefusal{Node: nameOf(r.node), Why: r.why, Shared: r.shared}
}

func namespecOf(p *proc) process.Namespec   { return p.ns }
func applicationName(a *application) string { return a.name }

// Save returns the state of the Core for Restore. The Core remains usable.
func (c *Core) Save(now time.Time) Saved {
	since := func(t time.Time) moment {
		if t.IsZero() {
			return nil
		}
		d := t.Sub(now)
		return &d
	}
	command := func(cmd *command) savedCommand {
		return savedCommand{
			Namespec:   cmd.proc.ns,
			Node:       nameOf(cmd.node),
			Cause:      cmd.cause,
			Strategy:   cmd.strategy,
			IgnoreExit: cmd.ignoreExit,
			Args:       cmd.args,
			Begun:      cmd.begun,
			Own:        cmd.own,
			Yields:     cmd.yields,
			Held:       cmd.held,
			Waiting:    cmd.waiting,
			Deadline:   since(cmd.deadline),
			Failed:     each(cmd.failed, saveRefusal),
		}
	}
	job := func(j *job) savedJob {
		return savedJob{
			Application: j.app.name,
			Planned:     eachOf(j.planned, command),
			Current:     each(j.current, command),
			Started:     each(j.started, command),
			Strategy:    j.strategy,
			Spread:      j.spread,
			Among:       each(j.among, nameOf),
			Refused:     each(j.refused, saveRefusal),
			StopAfter:   j.stopAfter,
			Kept:        j.kept,
			Urgent:      j.urgent,
			OnlyOn:      j.onlyOn,
		}
	}
	s := Saved{
		Now:           since(c.now),
		Start:         since(c.start),
		Thawed:        since(c.thawed),
		Wall:          c.wall,
		Ticks:         since(c.ticks),
		Seq:           c.seq,
		Shared:        c.shared,
		Aside:         c.aside,
		SightAt:       since(c.sightAt),
		Judged:        c.judged,
		Voters:        each(c.voters, nameOf),
		TellBy:        since(c.tellBy),
		Returned:      c.returned,
		Conciliated:   each(c.conciliated, namespecOf),
		ConciliatedAt: since(c.conciliatedAt),
		Starter:       savedSequencer{Planned: eachOf(c.starter.planned, job), Current: each(c.starter.current, job)},
		Stopper:       savedSequencer{Planned: eachOf(c.stopper.planned, job), Current: each(c.stopper.current, job)},
		Failures: savedFailures{
			Stop:      each(c.failures.stop, applicationName),
			Restart:   each(c.failures.restart, applicationName),
			Processes: each(c.failures.processes, namespecOf),
			Open:      each(c.failures.open, namespecOf),
		},
		Lost: each(c.lost, func(l loss) savedLoss {
			return savedLoss{Namespec: l.proc.ns, At: since(l.at), Failed: l.failed, Owed: l.owed, Change: l.change}
		}),
		AfterStop: each(c.afterStop, func(r restart) savedRestart {
			name := ""
			if r.proc != nil {
				name = r.proc.ns.Process
			}
			return savedRestart{
				Application: r.app.name,
				Process:     name,
				Cause:       r.cause,
				Strategy:    r.strategy,
				Args:        r.args,
			}
		}),
	}
	s.Recalled = slices.Clone(c.recalled)
	s.Records = &savedRecords{List: c.records.sorted(), Clock: c.records.clock, ReviewAt: since(c.records.reviewAt)}
	for _, n := range c.nodes {
		s.Nodes = append(s.Nodes, savedNode{
			Identity:  n.id,
			State:     n.state,
			Epoch:     n.epoch,
			Seq:       n.seq,
			Modes:     n.modes,
			Tick:      n.tick,
			TickAt:    since(n.tickAt),
			Clock:     n.clock,
			ClockAt:   since(n.clockAt),
			LocalTick: n.localTick,
			Forced:    n.forced,
			Locks:     n.locks,
			Core:      n.core,
			Standing:  n.standing,
			Ending:    n.ending,
			Spares:    n.spares,
			Drain:     n.drain,
			Found:     n.found,
			Joined:    n.joined,
			Alive:     n.alive,
			Unheard:   n.unheard,
			Silence:   n.silence,
			Refuses:   n.refuses,
			Listens:   n.listens,
			Muted:     n.muted,
			Absence:   new(n.absence),
			Trouble:   n.trouble,
			Differs:   n.differs,
			Rival:     nameOf(n.rival),
			Refused:   n.refused,
			Fences:    n.fences,
			Revoked:   n.revoked,
			CheckBy:   since(n.checkBy),
		})
	}
	for _, app := range c.apps {
		one := savedApplication{Name: app.name, FormulaError: app.formulaError}
		for _, p := range app.procs {
			infos := make(map[string]*ProcessInfo, len(p.infos))
			for n, info := range p.infos {
				infos[n.id.Identifier] = info
			}
			saved := savedProcess{
				Infos:     infos,
				Assigned:  nameOf(p.assigned),
				Args:      p.args,
				Heard:     since(p.heard),
				Overtaken: p.overtaken,
				Overlap:   since(p.overlapSince),
			}
			if f := p.failover; f.failedOn != nil {
				saved.Failover = &savedFailover{
					FailedOn:      slices.Clone(f.failedOn),
					IsDue:         f.isDue,
					IsSeekingNode: f.isSeekingNode,
					Rounds:        f.rounds,
					Since:         since(f.since),
				}
			}
			one.Processes = append(one.Processes, saved)
		}
		s.Applications = append(s.Applications, one)
	}
	return s
}

// Restore returns a Core that continues from a saved state. cfg is the same as for New, except that
// cfg.Processes is ignored.
func Restore(now time.Time, cfg Config, s Saved) (c *Core, err error) {
	// An inconsistent state, such as one with an unknown name, causes a panic that is returned as an error.
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("saved cluster: %v", v)
		}
	}()
	at := func(m moment) time.Time {
		if m == nil {
			return time.Time{}
		}
		return now.Add(*m)
	}
	s.Prune()
	cfg.Processes = nil
	c = New(now, cfg)
	c.nodes = nil
	c.byID = map[string]*node{}
	c.recalled = s.Recalled
	for _, n := range s.Nodes {
		own := c.addNode(n.Identity)
		own.state = n.State
		own.epoch = n.Epoch
		own.seq = n.Seq
		own.tick = n.Tick
		own.tickAt = at(n.TickAt)
		own.clock = n.Clock
		own.clockAt = at(n.ClockAt)
		own.setModes(n.Modes)
		own.localTick = n.LocalTick
		own.forced = n.Forced
		own.locks = n.Locks
		own.core = n.Core
		own.standing = n.Standing
		own.spares = n.Spares
		own.drain = n.Drain
		own.found = n.Found
		own.joined = n.Joined
		own.alive = n.Alive
		own.unheard = n.Unheard
		own.silence = n.Silence
		own.refuses = n.Refuses
		own.listens = n.Listens
		own.muted = n.Muted
		own.trouble = n.Trouble
		own.differs = n.Differs
		own.refused = n.Refused
		own.fences = n.Fences
		own.revoked = n.Revoked
		own.checkBy = at(n.CheckBy)
		own.absence = n.absence()
		own.ending = n.Ending
	}
	c.self = c.byID[cfg.Self]
	lookup := func(name string) *node { return c.byID[name] }
	for _, n := range s.Nodes {
		c.byID[n.Identity.Identifier].rival = lookup(n.Rival)
	}
	for _, app := range s.Applications {
		for _, saved := range app.Processes {
			var p *proc
			for _, n := range c.nodes {
				if info := saved.Infos[n.id.Identifier]; info != nil {
					p = c.storeProcess(n, info)
				}
			}
			if p != nil {
				p.assigned = lookup(saved.Assigned)
				p.args = saved.Args
				p.heard = at(saved.Heard)
				p.overtaken = saved.Overtaken
				p.failover = failover{}
				if f := saved.Failover; f != nil {
					p.failover = failover{
						failedOn:      f.FailedOn,
						isDue:         f.IsDue,
						isSeekingNode: f.IsSeekingNode,
						rounds:        f.Rounds,
						since:         at(f.Since),
					}
					c.failingOver = appendNew(c.failingOver, p)
				}
				if saved.Overlap != nil && !p.overlapSince.IsZero() {
					p.overlapSince = at(saved.Overlap)
				}
				c.refresh(p)
			}
		}
		if own := c.byApp[app.Name]; own != nil {
			own.formulaError = app.FormulaError
		}
	}
	find := func(ns process.Namespec) *proc {
		if ns.Process == "" {
			return c.byApp[ns.Group].rest
		}
		return c.find(ns)
	}
	application := func(name string) *application { return c.byApp[name] }
	restoreRefusal := func(r savedRefusal) refusal {
		return refusal{node: lookup(r.Node), why: r.Why, shared: r.Shared}
	}
	restoreCommand := func(s savedCommand) *command {
		return &command{
			proc:       find(s.Namespec),
			node:       lookup(s.Node),
			cause:      s.Cause,
			strategy:   s.Strategy,
			ignoreExit: s.IgnoreExit,
			args:       s.Args,
			begun:      s.Begun,
			own:        s.Own,
			yields:     s.Yields,
			held:       s.Held,
			waiting:    s.Waiting,
			deadline:   at(s.Deadline),
			failed:     each(s.Failed, restoreRefusal),
		}
	}
	restoreJob := func(s savedJob) *job {
		app := application(s.Application)
		return &job{
			app:       app,
			planned:   eachOf(s.Planned, restoreCommand),
			current:   each(s.Current, restoreCommand),
			started:   each(s.Started, restoreCommand),
			strategy:  s.Strategy,
			spread:    s.Spread,
			among:     each(s.Among, lookup),
			refused:   each(s.Refused, restoreRefusal),
			stopAfter: s.StopAfter,
			kept:      s.Kept,
			urgent:    s.Urgent,
			onlyOn:    s.OnlyOn,
		}
	}
	c.now = at(s.Now)
	c.thawed = at(s.Thawed)
	c.start = at(s.Start)
	c.wall = s.Wall
	c.ticks = at(s.Ticks)
	c.seq = s.Seq
	c.shared = s.Shared
	c.aside = s.Aside
	c.sightAt = at(s.SightAt)
	c.judged = s.Judged
	c.voters = each(s.Voters, lookup)
	c.tellBy = at(s.TellBy)
	c.returned = s.Returned
	c.conciliated = each(s.Conciliated, find)
	c.conciliatedAt = at(s.ConciliatedAt)
	c.starter.planned = eachOf(s.Starter.Planned, restoreJob)
	c.starter.current = each(s.Starter.Current, restoreJob)
	c.stopper.planned = eachOf(s.Stopper.Planned, restoreJob)
	c.stopper.current = each(s.Stopper.Current, restoreJob)
	c.failures = failureHandler{
		stop:      each(s.Failures.Stop, application),
		restart:   each(s.Failures.Restart, application),
		processes: each(s.Failures.Processes, find),
		open:      each(s.Failures.Open, find),
	}
	c.lost = each(s.Lost, func(l savedLoss) loss {
		return loss{proc: find(l.Namespec), at: at(l.At), failed: l.Failed, owed: l.Owed, change: l.Change}
	})
	c.afterStop = each(s.AfterStop, func(r savedRestart) restart {
		var p *proc
		if r.Process != "" {
			p = find(process.Namespec{Group: r.Application, Process: r.Process})
		}
		return restart{app: application(r.Application), proc: p, cause: r.Cause, strategy: r.Strategy, args: r.Args}
	})
	c.reviewFrozen()
	c.running = nil
	c.effects = nil
	c.facts = nil
	c.toldMaster = c.self.modes.Master
	c.toldState = c.self.modes.State
	if s.Records == nil {
		c.catchUpOnRecords()
		return c, nil
	}
	c.mergeRecords(s.Records.List)
	c.records.clock = s.Records.Clock
	c.records.reviewAt = at(s.Records.ReviewAt)
	c.records.changed = nil
	return c, nil
}

// catchUpOnRecords builds the desired state after an upgrade from a release that ignored the records of its peers.
func (c *Core) catchUpOnRecords() {
	for _, n := range c.nodes {
		c.deriveRecords(n)
		if n != c.self && n.state.active() {
			c.emit(Resync{Identifier: n.id.Identifier})
		}
	}
}
