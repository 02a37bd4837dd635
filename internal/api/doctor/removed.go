package doctor

// RemovedNode reports that the local node stays out of its cluster because a user has removed it.
func RemovedNode(nick string) Problem {
	return Problem{
		Severity: Warning,
		Name:     nick,
		Check:    Identity,
		Problem:  nick + " was removed from its cluster, so it runs none of the cluster's replicas and jobs",
		Hint:     "to add the node to the cluster again, run supervisorctl undrain " + nick + " on this host",
	}
}

// RemovedNodeRuns reports a removed node that still takes part in the cluster, as earlier releases allow.
func RemovedNodeRuns(nick string) Problem {
	return Problem{
		Severity: Warning,
		Name:     nick,
		Check:    Identity,
		Problem:  nick + " was removed from the cluster, but still takes part in it",
		Hint:     "keep it with supervisorctl undrain " + nick + ", or repeat supervisorctl remove-node " + nick,
	}
}
