package ops

// Traffic describes the recent requests to a program, on all nodes.
type Traffic struct {
	// Seconds is the period that the numbers cover, at most five minutes.
	Seconds  int `xmlrpc:"seconds"`
	Requests int `xmlrpc:"requests"`
	// Failed counts the responses with a status of 500 or more.
	Failed int `xmlrpc:"failed"`
	// Median and P95 estimate the seconds within which 50% and 95% of the responses began.
	Median float64 `xmlrpc:"median"`
	P95    float64 `xmlrpc:"p95"`
	// Unknown has the nicks of the nodes whose requests are missing from the numbers.
	Unknown []string `xmlrpc:"unknown,omitempty"`
	// Summary says all of this in one line.
	Summary string `xmlrpc:"summary"`
}
