package ops

// FleetStatus is the result of ops.fleet. It shows which configuration sets the nodes use.
type FleetStatus struct {
	Nodes []NodeSet `xmlrpc:"nodes"`
	// Rollout is the roll-out in progress, or otherwise the most recent roll-out.
	Rollout Rollout `xmlrpc:"rollout"`
}

// NodeSet describes the version of a configuration set that one node uses.
type NodeSet struct {
	Node string `xmlrpc:"node"`
	Name string `xmlrpc:"name"`
	// Set is the version number. It is 0 if the node has no version or does not respond.
	Set     int     `xmlrpc:"set"`
	Sum     string  `xmlrpc:"sum"`
	Since   float64 `xmlrpc:"since"` // Since is in Unix time.
	User    string  `xmlrpc:"user"`
	Differs string  `xmlrpc:"differs"`
}
