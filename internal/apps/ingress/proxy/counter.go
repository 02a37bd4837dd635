package proxy

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// maxCauseLength limits the text of an error, which may quote what a replica has sent.
const maxCauseLength = 300

// maxPathLists limits the lists of paths in one report, which must fit into a message to the daemon.
const maxPathLists = 100

// The counter collects the next [route.Counts]. Its keys come from tables and its lists of paths are bounded, so no
// client can make it grow.
type counter struct {
	mu       sync.Mutex
	programs tally[programID, route.ProgramCounts]
	replicas tally[replicaVersion, route.ReplicaCounts]
	errors   tally[programStatus, route.ErrorCount]
	hops     tally[string, route.HopResult]
	paths    tally[programID, route.ProgramPaths]

	versionPaths tally[programVersion, route.VersionPaths]
	// successes has a set for each program of the table. The sets outlast reports and versions.
	successes map[programID]*successSet
}

type programVersion struct {
	program programID
	version int
}

type replicaVersion struct {
	name    string
	version int
}

type programStatus struct {
	program programID
	status  int
}

// setPrograms names the programs whose successes the counter remembers.
func (c *counter) setPrograms(programs []route.Program) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.successes
	c.successes = map[programID]*successSet{}
	for i := range programs {
		id := idOf(&programs[i])
		c.successes[id] = cmp.Or(known[id], newSuccessSet())
	}
}

// countResult counts the result of a client's request. f is nil if the request counts by its response status alone.
func (c *counter) countResult(x *exchange, f *failure) {
	p, status := x.program, x.status
	var elapsed time.Duration
	if f == nil {
		elapsed = x.answered.body.headAt
	} else {
		status, elapsed = f.status(), time.Since(x.start)
	}
	bucket, _ := slices.BinarySearch(route.DurationBounds[:], elapsed)
	c.mu.Lock()
	defer c.mu.Unlock()
	counts := c.programs.item(idOf(p), route.ProgramCounts{App: p.App, Program: p.Name})
	failedClass := len(counts.Classes) - 1
	class := min(status/100-1, failedClass)
	if f != nil && f.kind == abandoned {
		class = failedClass
		counts.Abandoned++
	}
	if class == failedClass {
		c.paths.item(idOf(p), route.ProgramPaths{App: p.App, Program: p.Name}).Failed.Add(newFailedPath(x.in, status))
		if c.successes[idOf(p)].has(x.in) {
			counts.Regressed++
		}
	} else if status < http.StatusBadRequest {
		c.successes[idOf(p)].add(x.in)
	}
	counts.Classes[class]++
	counts.Durations[bucket]++
	counts.DurationSum += elapsed
	if f == nil || status < http.StatusInternalServerError {
		return
	}
	if status == http.StatusServiceUnavailable {
		counts.Unavailable++
	}
	first := route.ErrorCount{App: p.App, Program: p.Name, Status: status, Cause: shorten(f.cause)}
	c.errors.item(programStatus{program: idOf(p), status: status}, first).Count++
}

func newFailedPath(r *http.Request, status int) route.FailedPath {
	return route.FailedPath{Method: r.Method, Path: r.URL.EscapedPath(), Status: status, Count: 1}
}

func shorten(cause string) string {
	return strings.ToValidUTF8(cause[:min(len(cause), maxCauseLength)], "")
}

// countAttempt adds the numbers of delta to those of an attempt's replica, and lists a bad result under the given
// status. A replica on another node is counted there.
func (c *counter) countAttempt(a *attempt, status int, delta route.ReplicaCounts) {
	r := a.replica
	if !r.isLocal() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.replicaItem(r).Add(delta)
	if delta.Failed+delta.LeftEarly+delta.Doubtful > 0 {
		first := route.VersionPaths{App: r.program.App, Program: r.program.Name, Version: r.Version}
		paths := c.versionPaths.item(programVersion{program: idOf(r.program), version: r.Version}, first)
		paths.Failed.Add(newFailedPath(a.exchange.in, status))
	}
}

// noteHop records whether the ingress on the node of a replica was reached.
func (c *counter) noteHop(r *replica, isReached bool) {
	if r.isLocal() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hops.item(r.Node, route.HopResult{Node: r.Node}).IsReached = isReached
}

func (c *counter) replicaItem(r *replica) *route.ReplicaCounts {
	first := route.ReplicaCounts{App: r.program.App, Program: r.program.Name, Replica: r.Name, Version: r.Version}
	return c.replicas.item(replicaVersion{name: r.Name, version: r.Version}, first)
}

// countStalls counts the responses whose body has stalled: as open until the response timeout, and then as timed out.
func (c *counter) countStalls(answered []*attempt) {
	for _, a := range answered {
		switch silence := a.body.silence(); {
		case silence < noticeableWait:
		case silence < a.replica.responseTimeout():
			c.countAttempt(a, 0, route.ReplicaCounts{Open: 1, OldestOpen: silence})
		default:
			a.body.countTimeout()
		}
	}
}

func (c *counter) take(unanswered []*attempt) route.Counts {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, a := range unanswered {
		if a.replica.isLocal() {
			c.replicaItem(a.replica).Add(route.ReplicaCounts{Open: 1, OldestOpen: time.Since(a.exchange.start)})
		}
		i, isReported := c.programs.index[idOf(a.replica.program)]
		if isReported && c.programs.items[i].Abandoned > 0 && !a.exchange.isHop {
			c.programs.items[i].Open++
		}
	}
	paths, versionPaths := c.paths.take(), c.versionPaths.take()
	paths = paths[:min(len(paths), maxPathLists)]
	return route.Counts{
		Programs:     c.programs.take(),
		Replicas:     c.replicas.take(),
		Errors:       c.errors.take(),
		Hops:         c.hops.take(),
		Paths:        paths,
		VersionPaths: versionPaths[:min(len(versionPaths), maxPathLists-len(paths))],
	}
}

// A tally is a list with one item for each key.
type tally[K comparable, V any] struct {
	index map[K]int
	items []V
}

// item returns the item of a key, which begins as first. The pointer is valid until the next call.
func (t *tally[K, V]) item(key K, first V) *V {
	i, ok := t.index[key]
	if !ok {
		if t.index == nil {
			t.index = map[K]int{}
		}
		i = len(t.items)
		t.index[key] = i
		t.items = append(t.items, first)
	}
	return &t.items[i]
}

func (t *tally[K, V]) take() []V {
	items := t.items
	*t = tally[K, V]{}
	return items
}
