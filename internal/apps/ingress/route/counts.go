package route

import "time"

// DurationBounds are the inclusive upper bounds of the buckets of [ProgramCounts.Durations].
var DurationBounds = [...]time.Duration{
	time.Millisecond, 2500 * time.Microsecond, 5 * time.Millisecond, 10 * time.Millisecond, 25 * time.Millisecond,
	50 * time.Millisecond, 100 * time.Millisecond, 250 * time.Millisecond, 500 * time.Millisecond, time.Second,
	2500 * time.Millisecond, 5 * time.Second, 10 * time.Second, 30 * time.Second, time.Minute,
}

// AbandonedAfter decides whether a request counts as failed when its client gives up. The request counts as failed if
// the client has waited this long for a replica, or for the response of a replica that had received all of the request.
const AbandonedAfter = 3 * time.Second

// StatusAbandoned stands for a request whose client gave up before the response, as in nginx. No client receives it.
const StatusAbandoned = 499

// Counts is what has happened in an ingress since its previous report. The daemon adds the reports up, so its sums
// outlive each ingress. Programs and replicas with nothing to report are left out.
type Counts struct {
	Programs []ProgramCounts `json:"programs,omitempty"`
	Replicas []ReplicaCounts `json:"replicas,omitempty"`
	Errors   []ErrorCount    `json:"errors,omitempty"`
	Hops     []HopResult     `json:"hops,omitempty"`
	Paths    []ProgramPaths  `json:"paths,omitempty"`
	// VersionPaths has the requests that count as Failed, LeftEarly or Doubtful in Replicas.
	VersionPaths []VersionPaths `json:"version_paths,omitempty"`
}

// HopResult says whether the latest request for a replica on another node has reached the ingress there.
type HopResult struct {
	Node      string `json:"node"`
	IsReached bool   `json:"reached,omitempty"`
}

// ProgramCounts counts the responses to the requests that have entered the cluster at this ingress. Clients that
// gave up before [AbandonedAfter] are not counted, nor are redirects to HTTPS.
type ProgramCounts struct {
	App     string `json:"app"`
	Program string `json:"program"`
	// Classes counts the responses from 1xx, at index 0, to 5xx. A response that breaks or hangs counts as 5xx.
	Classes [5]uint64 `json:"classes"`
	// Unavailable counts the 503 responses of the ingress itself. Classes includes them.
	Unavailable uint64 `json:"unavailable,omitempty"`
	// Abandoned counts the requests whose client gave up after [AbandonedAfter]. Classes has them as 5xx.
	Abandoned uint64 `json:"abandoned,omitempty"`
	// Regressed counts the failed requests whose method and path have had a status below 400 at this ingress before.
	Regressed uint64 `json:"regressed,omitempty"`
	// Open is the number of requests that wait for a replica's response at the time of the report. It is set only
	// together with Abandoned, and Add ignores it.
	Open int `json:"open,omitempty"`
	// Durations is a histogram of the time until the head of the response. Each request is in one bucket; the last
	// bucket is for those above all [DurationBounds].
	Durations   [len(DurationBounds) + 1]uint64 `json:"durations"`
	DurationSum time.Duration                   `json:"duration_sum"`
}

// Add adds the numbers of other to c.
func (c *ProgramCounts) Add(other ProgramCounts) {
	for i, n := range other.Classes {
		c.Classes[i] += n
	}
	for i, n := range other.Durations {
		c.Durations[i] += n
	}
	c.Abandoned += other.Abandoned
	c.Regressed += other.Regressed
	c.Unavailable += other.Unavailable
	c.DurationSum += other.DurationSum
}

// ReplicaCounts counts the requests to a replica on this node, wherever they have entered the cluster.
type ReplicaCounts struct {
	App     string `json:"app"`
	Program string `json:"program"`
	// Replica is the [Replica.Name].
	Replica string `json:"replica"`
	Version int    `json:"version"`
	// Requests counts those that got a response or have failed.
	Requests uint64 `json:"requests,omitempty"`
	// Failed counts the Requests that got a status of 500 or more, a part of a response, or none. If the connection
	// breaks during the response, the request may have been in an earlier report.
	Failed uint64 `json:"failed,omitempty"`
	// Timeouts, Broken and Abandoned count the Failed requests without a response: request_timeout has passed, the
	// connection has broken, or the client has given up after [AbandonedAfter]. An HTML page or a body with a
	// Content-Length counts as no response if it hangs.
	Timeouts  uint64 `json:"timeouts,omitempty"`
	Broken    uint64 `json:"broken,omitempty"`
	Abandoned uint64 `json:"abandoned,omitempty"`
	// LeftEarly counts the clients that waited noticeably, but gave up before [AbandonedAfter]. Requests omits them.
	LeftEarly uint64 `json:"left_early,omitempty"`
	// Doubtful counts the Requests that got status 400, or whose client left a body that had stalled at its beginning.
	// Only a comparison with another version shows whether the replica is at fault. Served counts the other complete
	// responses. Neither includes Failed requests.
	Doubtful uint64 `json:"doubtful,omitempty"`
	Served   uint64 `json:"served,omitempty"`
	// Pageless counts the Served responses that were redirects or client errors. Release 0.7 leaves it 0.
	Pageless uint64 `json:"pageless,omitempty"`
	// Open is the number of requests that are waiting for their response at the time of the report.
	// Unlike the other numbers, it must not be added to earlier reports.
	Open int `json:"open,omitempty"`
	// OldestOpen is the age of the oldest of the Open requests.
	OldestOpen time.Duration `json:"oldest_open,omitempty"`
}

// Add adds the numbers of other to c.
func (c *ReplicaCounts) Add(other ReplicaCounts) {
	c.Requests += other.Requests
	c.Failed += other.Failed
	c.Timeouts += other.Timeouts
	c.Broken += other.Broken
	c.Abandoned += other.Abandoned
	c.LeftEarly += other.LeftEarly
	c.Doubtful += other.Doubtful
	c.Served += other.Served
	c.Pageless += other.Pageless
	c.Open += other.Open
	c.OldestOpen = max(c.OldestOpen, other.OldestOpen)
}

// Since returns how much the counters have grown since an earlier reading. The fields about open requests are
// unchanged.
func (c ReplicaCounts) Since(earlier ReplicaCounts) ReplicaCounts {
	if c.Requests < earlier.Requests { // The counters were reset.
		return c
	}
	c.Requests -= min(c.Requests, earlier.Requests)
	c.Failed -= min(c.Failed, earlier.Failed)
	c.Timeouts -= min(c.Timeouts, earlier.Timeouts)
	c.Broken -= min(c.Broken, earlier.Broken)
	c.Abandoned -= min(c.Abandoned, earlier.Abandoned)
	c.LeftEarly -= min(c.LeftEarly, earlier.LeftEarly)
	c.Doubtful -= min(c.Doubtful, earlier.Doubtful)
	c.Served -= min(c.Served, earlier.Served)
	c.Pageless -= min(c.Pageless, earlier.Pageless)
	return c
}

// HasShownPages reports whether any request has got a complete and successful response.
func (c ReplicaCounts) HasShownPages() bool { return c.Served > c.Pageless }

// ErrorCount counts the errors of one kind, for the daemon's log.
type ErrorCount struct {
	App     string `json:"app"`
	Program string `json:"program"`
	// Status is the status with which the ingress has answered.
	Status int    `json:"status"`
	Count  uint64 `json:"count"`
	// Cause describes the first of these errors.
	Cause string `json:"cause"`
}
