// Package supervisor is the process manager of one node. It owns the process groups, starts and stops their
// processes in Supervisor's order, and reports every change on the event bus and in the activity log. Each
// process is run by an actor from package child; this package coordinates the actors. Package activitylog
// writes the log, and package listeners feeds the event listeners.
//
// Start reading at the type [Supervisor], which documents the invariants and the locking.
//
// # Terms
//
//   - Supervisor and Supvisors, as products, are the Python programs with which this daemon is compatible.
//   - A job is a process with a schedule.
//   - An in-place upgrade replaces the daemon's binary through exec, while the children keep running.
//   - A leftover is a child that survived a killed daemon. An orphan is a leftover that no configured process
//     adopts.
//   - A held replica is a replica that the Master has assigned to this node. Only held replicas have a process here.
//   - A trial applies a change process by process and checks that the processes stay healthy.
//
// # Files
//
//   - supervisor.go, groups.go, proc.go: the central types and their construction.
//   - lifecycle.go, state.go, ticks.go: start and shutdown of the daemon, and TICK events.
//   - operations.go, list.go, fanout.go, query.go: requests to start, stop, signal and inspect processes.
//   - change.go, update.go, roll.go, plan.go, numprocs.go: configuration changes.
//   - replicas*.go: the Master's orders for replicas, users' requests for them, and their replacement in place.
//   - appcontrol.go: pausing all processes of an app, and waiting for their end.
//   - dependencies.go, dependencyruns.go, clusterwait.go: depends_on and restart_with.
//   - filechanges.go: restart_on_change.
//   - desired.go, jobs.go, clusterjobs.go, resume.go: persisted user requests and schedules.
//   - trial*.go, stops.go: health-checked changes for roll-outs.
//   - logs.go, autolog.go, rotations.go, tap.go: the output of programs.
//   - socket.go, sockets.go: listening sockets that children inherit.
//   - saved.go, handover.go: in-place upgrades.
//   - leftovers.go, survivors.go: processes that outlive their daemon or their program.
package supervisor
