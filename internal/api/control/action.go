package control

import (
	"github.com/supvisors/supvisors/internal/api/ops"
)

// action describes a kind of step: its RPC methods, and how it is routed in a cluster.
type action struct {
	verb ops.Verb
	// These are the RPC methods for one process, for a group and for all processes. group is empty if there is
	// no group method.
	processMethod, groupMethod, allMethod string
	// replicasMethod is the RPC method for replicas on any node. If it is empty, processMethod is called on the node of
	// each replica.
	replicasMethod string
	// args holds the RPC arguments that follow the process name.
	args []any
	// startsProcess is set if the action could start a second copy of a managed process.
	startsProcess bool
	// followsProcess is set if the action is sent to the node on which a managed process runs.
	followsProcess bool
	// followsLastNode is set if the action on a stopped managed process is sent to the node that ran the
	// process last.
	followsLastNode bool
	// isConfined is set if the action skips managed processes on other nodes.
	isConfined bool
	// precedesStart is set for the stop half of a restart. That half reports no rejections, because the start
	// half reports them.
	precedesStart bool
	// followsStop is set for the start half of a restart.
	followsStop bool
	// isInTurn makes the scheduler restart the replicas within their budget.
	isInTurn bool
}

var (
	startAction = action{
		verb:           ops.Start,
		processMethod:  "supervisor.startProcess",
		groupMethod:    "supervisor.startProcessGroup",
		allMethod:      "supervisor.startAllProcesses",
		replicasMethod: "ops.start_replicas",
		startsProcess:  true,
	}
	stopAction = action{
		verb:           ops.Stop,
		processMethod:  "supervisor.stopProcess",
		groupMethod:    "supervisor.stopProcessGroup",
		allMethod:      "supervisor.stopAllProcesses",
		replicasMethod: "ops.stop_replicas",
		followsProcess: true,
	}
	signalAction = action{
		verb:           ops.Signal,
		processMethod:  "supervisor.signalProcess",
		groupMethod:    "supervisor.signalProcessGroup",
		allMethod:      "supervisor.signalAllProcesses",
		followsProcess: true,
	}
	clearAction = action{
		verb:            ops.Clear,
		processMethod:   "supervisor.clearProcessLogs",
		allMethod:       "supervisor.clearAllProcessLogs",
		followsProcess:  true,
		followsLastNode: true,
	}

	actions = map[ops.Verb]action{
		ops.Start: startAction, ops.Stop: stopAction, ops.Signal: signalAction, ops.Clear: clearAction,
	}
)

// restartActions returns the two halves of a restart. The start goes to the node on which the process was stopped.
// The first half skips replicas, and the second half restarts them.
func restartActions() (stopping, starting action) {
	stopping = stopAction
	starting = startAction
	stopping.precedesStart = true
	starting.replicasMethod = "ops.restart_replicas"
	starting.followsStop = true
	starting.followsProcess = true
	starting.followsLastNode = true
	return stopping, starting
}
