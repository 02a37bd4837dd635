package ops

// NodeChange is the outcome for one node in the results of ops.drain, ops.undrain and ops.remove_node.
type NodeChange struct {
	Node string `xmlrpc:"node"`
	// State is DRAINING, DRAINED, SERVING or REMOVED. It is "" if an error prevented any change.
	State     string          `xmlrpc:"state"`
	Processes []ProcessChange `xmlrpc:"processes"`
	Error     string          `xmlrpc:"error"`
	// Note describes any step that the operator still has to perform by hand.
	Note string `xmlrpc:"note"`
	// Warnings says what a drained or removed node keeps on its disk, and what became of the key of the authority.
	// It also names the moved replicas whose page is bad, and says if a reboot would end the majority of the voters.
	Warnings []string `xmlrpc:"warnings,omitempty"`
	// Attempt is the sequence number of the drain request. It is set only if ops.drain returns without waiting.
	Attempt int `xmlrpc:"attempt,omitempty"`
}

// Failures returns the processes that make a drain fail: those that stay on the node, or do not run.
func (c NodeChange) Failures() (failed []ProcessChange) {
	for _, p := range c.Processes {
		if p.Node == c.Node || p.Reason != "" {
			failed = append(failed, p)
		}
	}
	return failed
}

// ProcessChange says on which node a process of a drained node runs or will run.
type ProcessChange struct {
	Name string `xmlrpc:"name"`
	// Node is the nickname of that node, or "" if the process runs nowhere.
	Node string `xmlrpc:"node"`
	// Reason explains why the process cannot move or is not running. It is "" if the process has moved or will
	// move.
	Reason string `xmlrpc:"reason"`
}
