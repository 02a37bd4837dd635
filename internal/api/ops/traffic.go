package ops

import "slices"

// Traffic describes the recent requests to a program, on all nodes.
type Traffic struct {
	// Seconds is the period that the numbers cover, at most five minutes.
	Seconds  int `xmlrpc:"seconds"`
	Requests int `xmlrpc:"requests"`
	// Failed counts the responses with a status of 500 or more, and the Abandoned requests.
	Failed int `xmlrpc:"failed"`
	// Abandoned counts the requests whose visitors gave up after 3 s without a response.
	Abandoned int `xmlrpc:"abandoned"`
	// Median and P95 estimate the seconds within which 50% and 95% of the responses began.
	Median float64 `xmlrpc:"median"`
	P95    float64 `xmlrpc:"p95"`
	// Unknown has the nicks of the nodes whose requests are missing from the numbers.
	Unknown []string `xmlrpc:"unknown,omitempty"`
	// Summary says all of this in one line.
	Summary string `xmlrpc:"summary"`
	// FailingPaths has the most frequent failures, if the caller may read the program's logs.
	FailingPaths []FailingPath `xmlrpc:"failing_paths,omitempty"`
	// History is nil unless the caller has asked for it.
	History *TrafficHistory `xmlrpc:"history,omitempty"`
}

// FailingPathLines returns a heading and a line for each failing path. It returns nil if t is nil, or if the problems
// quote all of these paths anyway.
func (t *Traffic) FailingPathLines(program string, problems []Problem) []string {
	isNew := func(path FailingPath) bool {
		return !slices.ContainsFunc(problems, func(p Problem) bool { return slices.Contains(p.Evidence, path.Summary) })
	}
	if t == nil || !slices.ContainsFunc(t.FailingPaths, isNew) {
		return nil
	}
	lines := []string{"recent requests to " + program + " that have failed most often:"}
	for _, p := range t.FailingPaths {
		lines = append(lines, "  "+p.Summary)
	}
	return lines
}

// A FailingPath counts the recent requests with one method and path that have failed with one status.
type FailingPath struct {
	Method string `xmlrpc:"method"`
	Path   string `xmlrpc:"path"`
	// Status is 499 for abandoned requests.
	Status  int    `xmlrpc:"status"`
	Count   int    `xmlrpc:"count"`
	Summary string `xmlrpc:"summary"`
}

// TrafficHistory describes the requests to a program in the last hour.
type TrafficHistory struct {
	// Minutes begins with the oldest minute. The last one ends now.
	Minutes []TrafficMinute `xmlrpc:"minutes"`
	// Unknown has the nicks of the nodes whose requests are missing.
	Unknown []string `xmlrpc:"unknown,omitempty"`
}

// A TrafficMinute has the numbers of Traffic for one minute.
type TrafficMinute struct {
	Requests int     `xmlrpc:"requests"`
	Failed   int     `xmlrpc:"failed"`
	Median   float64 `xmlrpc:"median"`
	P95      float64 `xmlrpc:"p95"`
}
