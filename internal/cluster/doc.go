// Package cluster is the state machine that makes all cluster decisions: which node is the Master, which node
// runs which process, in which order applications start and stop, and what happens when a node or a process is
// lost. Names, strategies, states and transitions follow Supvisors 0.19, which calls a node an "instance".
//
// Start reading at [Core.Step] in core.go, and at the events and effects in event.go.
//
// # Guarantees
//
//   - A [Core] is deterministic. Step takes one event and the current time, and returns the effects that the
//     caller must carry out in order. It starts no goroutines, reads no clock, uses no randomness and does no
//     I/O.
//   - Only a node itself writes its [Report]. Peers receive the Report as a snapshot followed by numbered
//     deltas. When a node is lost, each peer works out on its own which processes were lost with it.
//   - The cluster state is derived from the Reports, and every transition is checked against one table.
//   - Every request gets exactly one reply, unless it is canceled. Jobs wait with a deadline (see
//     [Core.Deadline]), except for a lease, for a stop that waits for other processes, and where
//     [Config].WaitExitLimit or LockLimit is zero.
//
// One goroutine in package node owns the Core. Other goroutines read the immutable [View].
//
// # Terms
//
//   - A nick is the short name of a node, and a stereotype is a label that selects nodes in rules.
//   - An application is a process group. It is managed if a rules file mentions it.
//   - A job starts or stops processes of one application. It has one command per process and node.
//   - An [Order] is the message that asks a node to carry out a command.
//   - A "scheduled job" is something else: a program that runs on a schedule.
//   - Conciliation resolves conflicts, which are managed processes that are up on several nodes.
//
// # Files
//
// Interface and data model:
//
//	core.go              Core, Config and Step
//	event.go             events, effects, orders and requests
//	report.go            Report, Delta and the other types that nodes exchange
//	modeschange.go       the form in which a node sends changes of its Modes; see also listchange.go
//	sharemodes.go        when it sends them
//	state.go             enumerations of states, and the transition table
//	view.go, facts.go    the immutable View, and the recent history in it
//	request.go           handling of client requests
//	batch.go             reconciliation after events, and batching in large clusters
//	process.go           cluster-wide state of a process
//	application.go       state and operational status of an application
//	consistency.go       periodic checks for lost events
//	removal.go           cleanup after removed processes, applications and nodes
//	saved.go, restore.go Save and Restore, for an upgrade of the running daemon; see also prune.go
//	legacy.go            data from earlier releases
//
// Membership and election:
//
//	node.go              the node type, and nodes that join or are lost
//	peerreport.go        the handshake, and Reports and Deltas from peers
//	fsm.go               transitions of the cluster state
//	election.go          choice of the Master, and terms
//	voters.go            elections with partial connectivity, and unresponsive peers
//	deafnodes.go         peers that are heard, and do not hear
//	availability.go      reserving, draining and leaving
//	shutdown.go          orderly shutdown of one node
//	downreason.go        why a node is down
//	names.go             two nodes with the same name
//	revoked.go           nodes with a revoked certificate
//	forget.go            removal of lost nodes that were discovered
//
// Starting and stopping:
//
//	jobs.go              jobs and their commands
//	orders.go            sending, accepting and rejecting orders
//	starter.go           start sequences
//	stopper.go           stop sequences and restarts
//	sequence*.go         the request with which front ends start or restart a part of an application
//	placement.go         choice of a node for a start
//	jobnode.go           choice of a node for a scheduled job
//	retry.go             retry of a failed start on another node
//	throttle.go          limit on the orders in flight per node
//	pendingstarts.go     starts that the Master takes over from a lost node
//	followerjobs.go      jobs of followers, which continue through an election
//	deferred.go          start sequences that wait for a required process
//	done.go              completed wait_exit programs
//	hoststeps.go         wait_exit programs that prepare a host
//	predict*.go          dry runs on a copy of the Core
//
// Desired state:
//
//	records.go           replicated records of what users requested
//	desired.go           which processes should run
//	manualtasks.go       processes that run only when a user names them
//	missing.go           processes that should run and do not
//	duestarts.go         their start when a node returns or creates them
//	groupupdates.go      updates of a group on the local node
//	startmissing.go      the StartMissing request
//
// Replicas, starting with the overview in replica_programs.go:
//
//	replica_protocol.go  events, effects and published data
//	replica_programs.go  the replicated programs, and when they are reviewed
//	replica_layout.go    which replicas a program should have, and which it has
//	replica_rank.go      which copies stay, and which replicas stop first
//	replica_schedule.go  the Master's decisions: start, failover, drain and removal
//	replica_moves.go     what the other nodes remember, so that a new Master can continue a move
//	replica_placement.go choice of a node
//	replica_data.go      sticky apps; datamarks.go shares their marks, and view_data.go has the queries
//	replica_ports.go     port=auto, and overlapping ports
//	replica_orders.go    orders in flight
//	replica_local.go     duties of the node that holds a replica
//	replica_view.go      state and reasons for users; replica_lookup.go has the queries
//	replica_requests.go  waiting requests; see also replica_control.go, replica_scale.go and replica_rebalance.go
//	replica_restart*.go  restarts, their stored records, and the replicas that have missed one
//	replica_tasks.go     the single run of a manual task
//	replica_supvisors.go replicas in Supvisors' methods
//	settings*.go         replication and storage of counts, stops and secrets
//
// Failures, conflicts and network partitions:
//
//	failure.go           running failure strategies and conciliation strategies
//	conflicts.go         detection of conflicts
//	doublestart.go       two nodes that start the same process at once
//	unseenconflicts.go   conflicts that the Master cannot see
//	freeze.go            partition_policy FREEZE
//	freezestore.go       FREEZE across a restart of the node
//	quorum.go            partition_policy QUORUM
//	failover.go          failover under QUORUM
//	duplicates.go        detection of several live copies under QUORUM
package cluster
