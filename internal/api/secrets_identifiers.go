package api

// isIdentifierMember reports whether a member of a result holds names, keywords or times, which clients compare or send
// back. Any other member counts as free text, so that a new member cannot reveal a secret.
func isIdentifierMember(name string) bool {
	switch name {
	case "app", "application_name", "group", "name", "names", "namespec", "process_name", "processes", "program",
		"program_name", "programs", "service", "set":
		return true
	case "address", "aliases", "fqdn", "from", "host_id", "host_name", "identifier", "identifiers", "ipv4_address",
		"ipv4_addresses", "machine_id", "master_identifier", "nick_identifier", "node", "node_name", "nodes", "running",
		"running_identifiers", "server", "starting_jobs", "stereotypes", "stopping_jobs", "to", "voters":
		return true
	case "action", "autorestart", "check", "conciliation", "distribution", "door", "event", "fsm_statename", "kind",
		"level", "method", "options", "role", "running_failure_strategy", "severity", "signal", "starting",
		"starting_failure_strategy", "starting_strategy", "state", "statename", "strategy", "stream", "verb":
		return true
	case "began", "by", "changed", "commit", "created", "cursor", "expires", "id", "key", "sum", "time", "user",
		"version":
		return true
	}
	return false
}

// knownNames returns the names of nodes, groups and processes, which the daemon's messages mention.
func (o *operations) knownNames() []string {
	names := []string{o.history.Node()}
	for _, p := range o.sup.Processes() {
		names = append(names, p.Spec.Group, p.Spec.Program, p.Spec.Name)
	}
	view := o.scheduler.View()
	for _, node := range view.Instances {
		names = append(names, node.Nick, node.Identifier)
	}
	for _, p := range view.Programs {
		names = append(names, p.Name.Group, p.Name.Process)
	}
	return names
}
