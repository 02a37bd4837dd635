package cluster

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Record is one entry of the desired state. Records are keyed by name, so they outlive the removal of a group. Every
// node holds all records. Of two records with the same name the later one wins, whichever arrives first.
type Record struct {
	// Name is a process, or an application if Name.Process is empty.
	Name   process.Namespec `json:"name"`
	Intent Intent           `json:"intent"`
	// Clock is the timestamp of the change; see package hlc.
	Clock int64 `json:"clock"`
	// Node is the identifier of the writer.
	Node string `json:"node"`
	// IsTentative marks a stop that may be the beginning of an update. See groupupdates.go.
	IsTentative bool `json:"tentative,omitempty"`
	// LastStop is the clock of the latest stop or restart that was meant for every copy, or 0. Each record passes it on
	// to its successor. See outdatedruns.go.
	LastStop int64 `json:"last_stop,omitempty"`
	// StopOfAll is set for a stop that ends with the run of its writer. It is the epoch of that run. HasLeftStopOfAll
	// marks the record that follows such a stop, until the process has started. See stopofall.go.
	StopOfAll        string `json:"stop_of_all,omitempty"`
	HasLeftStopOfAll bool   `json:"left_stop_of_all,omitempty"`
	// WasDone marks the stop of a wait_exit program that had finished. Such a stop replaces the record IntentFinished.
	WasDone bool `json:"was_done,omitempty"`
	// HasSucceeded is true if the last run of the process has succeeded. It starts and prevents nothing, and serves only
	// the processes that depend on that success; see successes.go.
	HasSucceeded bool `json:"succeeded,omitempty"`
	// Args holds the extra arguments of the last start of the process.
	Args string `json:"args,omitempty"`
}

// Intent is the desired state of a process or an application.
type Intent string

// The values of Intent. Applications use only IntentRun and IntentStop.
const (
	IntentRun      Intent = "run"      // The process was started and should keep running.
	IntentStop     Intent = "stop"     // A user has stopped the process.
	IntentFinished Intent = "finished" // The process has done its work and exited.
	IntentDeferred Intent = "deferred" // The Master starts the process once its predecessors are ready.
)

func (i Intent) wantsRun() bool { return i == IntentRun || i == IntentDeferred }

func (r Record) supersedes(old Record) bool {
	return cmp.Or(r.version().Compare(old.version()), cmp.Compare(r.Intent, old.Intent)) > 0
}

// maxOrphanRecords limits the records of names that no node has any more. The oldest ones are dropped first.
const maxOrphanRecords = 10_000

// recordSet holds the records of a node. Its zero value is empty.
type recordSet struct {
	byName   map[process.Namespec]Record
	unshared []Record  // unshared lists the records that have not been sent to the peers yet.
	changed  []string  // changed names the applications with new records since shareRecords.
	deferred []string  // deferred names the applications that may have IntentDeferred records.
	held     []string  // held names the applications that may have records with StopOfAll.
	reviewAt time.Time // reviewAt is when reviewRecords is due, or zero.
	// needsSave is true if the records have changed since saveRecords.
	needsSave bool
}

// sorted returns all records, ordered by name.
func (s *recordSet) sorted() []Record {
	return slices.SortedFunc(maps.Values(s.byName), func(a, b Record) int {
		return cmp.Or(cmp.Compare(a.Name.Group, b.Name.Group), cmp.Compare(a.Name.Process, b.Name.Process))
	})
}

// writeRecord publishes a record with the current time, which supersedes all records that the local node has
// seen.
func (c *Core) writeRecord(name process.Namespec, intent Intent) {
	c.publishRecord(c.newRecord(name, intent))
}

func (c *Core) newRecord(name process.Namespec, intent Intent) Record {
	clock := c.cfg.Clock.Next(int64(c.wallNow() * 1e6))
	return Record{Name: name, Intent: intent, Clock: clock, Args: c.records.byName[name].Args}
}

// amendRecord publishes a record that is derived from the current records of a process. When records conflict,
// the higher clock wins. The new record's clock is only one above that of the current records, so that a later
// user request still wins, even if the local node has not received that request yet.
func (c *Core) amendRecord(p *proc, intent Intent) { c.publishRecord(c.newAmendment(p, intent)) }

func (c *Core) newAmendment(p *proc, intent Intent) Record {
	own := c.records.byName[p.ns]
	clock := max(own.Clock, c.records.byName[p.app.placeholder.ns].Clock)
	return Record{Name: p.ns, Intent: intent, Clock: clock + 1, Args: own.Args}
}

func (c *Core) publishRecord(r Record) {
	r.Node = c.cfg.Self
	r.LastStop = max(r.LastStop, c.records.byName[r.Name].LastStop)
	if !r.Intent.wantsRun() {
		r.HasSucceeded = r.HasSucceeded || c.records.byName[r.Name].HasSucceeded
	}
	if c.storeRecord(r) {
		c.records.unshared = append(c.records.unshared, r)
	}
}

func (c *Core) mergeRecords(list []Record) {
	for _, r := range list {
		c.storeRecord(r)
	}
}

// mergePeerRecords is like mergeRecords for the records that a peer has sent. If a new record arrives from a node other
// than its writer, other nodes may have missed it too, so the local node forwards it. A node that has just started
// learns all records that way, so it forwards only those that it wrote itself.
func (c *Core) mergePeerRecords(from *node, list []Record) {
	for _, r := range list {
		wasMissed := r.Node != from.id.Identifier && c.self.modes.HasOperated
		if c.storeRecord(r) && (wasMissed || r.Node == c.cfg.Self) {
			c.records.unshared = append(c.records.unshared, r)
		}
	}
}

// mergeOrderedStop stores the record that came with an order. If the record is new, the local node publishes it too, so
// that every peer learns of the user's stop before it sees the process end.
func (c *Core) mergeOrderedStop(o Order) {
	if o.Stop != nil && c.storeRecord(*o.Stop) {
		c.records.unshared = append(c.records.unshared, *o.Stop)
	}
}

// storeRecord keeps a record unless a later one is known, and reports whether it did.
func (c *Core) storeRecord(r Record) bool {
	s := &c.records
	isNew := r.supersedes(s.byName[r.Name]) || r.completesCopyFrom07(s.byName[r.Name])
	if !c.self.availability.IsMember() || c.state().isClosing() || !isNew {
		return false
	}
	if s.byName == nil {
		s.byName = map[process.Namespec]Record{}
	}
	s.byName[r.Name] = r
	s.needsSave = true
	c.cfg.Clock.Observe(r.Clock)
	s.changed = appendNew(s.changed, r.Name.Group)
	s.reviewAt = c.now.Add(tickPeriod)
	if r.Intent == IntentDeferred {
		s.deferred = appendNew(s.deferred, r.Name.Group)
	}
	if r.StopOfAll != "" {
		s.held = appendNew(s.held, r.Name.Group)
	}
	if p := c.find(r.Name); p != nil {
		c.touchProcess(p)
		if p.rules.WaitExit {
			c.refreshApplication(p.app) // The record may show that the step is done.
		}
	} else if app := c.byApp[r.Name.Group]; app != nil {
		c.touchProcesses(app)
	}
	return true
}

// shareRecords sends the new records of this node to its peers.
func (c *Core) shareRecords() {
	s := &c.records
	for _, name := range s.changed {
		if app := c.byApp[name]; app != nil && app.rules.Managed {
			c.inferApplicationRecord(app)
		}
	}
	if len(s.changed) > 0 {
		c.pruneRecords()
	}
	if len(s.unshared) > 0 {
		c.share(Delta{Records: s.unshared})
	}
	s.changed = nil
	s.unshared = nil
}

// relayRecords resends the records that a lost node wrote, because its last records may not have reached every
// peer.
func (c *Core) relayRecords(lost *node) {
	for _, r := range c.records.sorted() {
		if r.Node == lost.id.Identifier {
			c.records.unshared = append(c.records.unshared, r)
		}
	}
}

func (c *Core) pruneRecords() {
	if len(c.records.byName) <= maxOrphanRecords {
		return
	}
	var orphans []Record
	for _, r := range c.records.byName {
		if c.byApp[r.Name.Group] == nil || (r.Name.Process != "" && c.find(r.Name) == nil) {
			orphans = append(orphans, r)
		}
	}
	slices.SortFunc(orphans, func(a, b Record) int {
		return cmp.Or(cmp.Compare(a.Clock, b.Clock), compareNames(a.Name, b.Name))
	})
	for _, r := range orphans[:max(0, len(orphans)-maxOrphanRecords)] {
		delete(c.records.byName, r.Name)
	}
}

// dropRecords forgets the records in memory. After a restart of the whole cluster, only the rules and the records on
// disk decide. A node that leaves must not carry its records into another cluster.
func (c *Core) dropRecords() {
	c.records = recordSet{}
	for _, app := range c.apps {
		c.touchProcesses(app)
	}
}
