package ops

import (
	"slices"
	"strings"
)

// readOnlyPrefixes begin the names of the methods of Supervisor and Supvisors that change nothing.
var readOnlyPrefixes = []string{
	"supervisor.get", "supervisor.read", "supervisor.tail", "supvisors.get", "supvisors.test_",
}

// openMethods lists the methods of Supervisor and Supvisors that have [ScopeOpen].
var openMethods = []string{
	"supervisor.getAPIVersion", "supervisor.getVersion", "supervisor.getSupervisorVersion",
	"supervisor.getIdentification", "supervisor.getState", "supervisor.getPID", "supervisor.startAllProcesses",
	"supervisor.stopAllProcesses", "supervisor.signalAllProcesses", "supervisor.clearAllProcessLogs",
	"supvisors.start_any_process", "supvisors.get_api_version", "supvisors.get_supvisors_state",
	"supvisors.get_master_identifier", "supvisors.get_all_instances_info", "supvisors.get_instance_info",
	"supvisors.get_strategies", "supvisors.getState",
}

// clusterWideMethods lists the methods of Supvisors that affect all nodes.
var clusterWideMethods = []string{
	"supvisors.conciliate", "supvisors.restart_sequence", "supvisors.end_sync", "supvisors.reread_rules",
	"supvisors.forget_instance", "supvisors.restart", "supvisors.shutdown",
}

// expansions has the [Expansion] of the methods of Supervisor and Supvisors.
var expansions = map[string]Expansion{
	"supervisor.getProcessInfo":        ExpandToOne,
	"supervisor.readProcessStdoutLog":  ExpandToOne,
	"supervisor.readProcessStderrLog":  ExpandToOne,
	"supervisor.tailProcessStdoutLog":  ExpandToOne,
	"supervisor.tailProcessStderrLog":  ExpandToOne,
	"supervisor.sendProcessStdin":      ExpandToOne,
	"supvisors.get_local_process_info": ExpandToOne,
	"supervisor.signalProcess":         ExpandToEach,
	"supervisor.clearProcessLogs":      ExpandToEach,
	"supvisors.get_process_info":       ExpandToEach,
	"supvisors.get_process_rules":      ExpandToEach,
	"supvisors.enable":                 ExpandProgram,
	"supvisors.disable":                ExpandProgram,
	"supvisors.update_numprocs":        ExpandProgram,
}

// inheritedTraits returns the traits of a method of Supervisor or Supvisors. Most of them follow from its name.
func inheritedTraits(method string) Traits {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(method, prefix) }
	isReadOnly := slices.ContainsFunc(readOnlyPrefixes, hasPrefix)
	t := Traits{
		IsReadOnly:         isReadOnly,
		UsesXML:            true,
		ActsOnOwnNode:      hasPrefix("supervisor.") && !isReadOnly,
		Expansion:          expansions[method],
		AffectsAllNodes:    slices.Contains(clusterWideMethods, method),
		NeedsRunningDaemon: hasPrefix("supervisor."),
	}
	if slices.Contains(openMethods, method) {
		t.Scope = ScopeOpen
	}
	return t
}
