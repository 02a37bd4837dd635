// Package cluster is the state machine that makes all cluster decisions: which node is the Master, which node
// runs which process, in which order applications start and stop, and what happens when a node or a process is
// lost. Names, strategies, states and transitions follow Supvisors 0.19, which calls a node an "instance".
//
// Start reading at [Core.Step] in core.go, and at the events and effects in event.go. components.go lists the types to
// which the Core delegates.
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
//     [Core.Deadline]), except for a lease, for a stop that waits for other processes, for the grant of a [StepClaim],
//     and where [Config].WaitExitLimit or LockLimit is zero.
//
// One goroutine in package node owns the Core. Other goroutines read the immutable [View].
//
// # Terms
//
//   - A nick is the short name of a node, and a stereotype is a label that selects nodes in rules.
//   - An application is a process group. It is managed if a rules file mentions it.
//   - A ticket records that the start of a process is wanted. A job holds the tickets or the stops that one node has
//     for one application.
//   - An [Order] is the message that asks a node to start or stop a process.
//   - A "scheduled job" is something else: a program that runs on a schedule.
//   - Conciliation resolves conflicts, which are managed processes that are up on several nodes.
//
// # Subjects
//
// Each paragraph names the files at which to begin. Further files of a subject have similar names.
//
// Shared state. report.go has what a node publishes, modeschange.go the form of its changes, and peerreport.go their
// receipt. process.go and application.go derive one state from the reports of all nodes, which view*.go present to
// readers. batch.go reconciles after events, and saved.go carries everything through an upgrade in place.
// release07.go has what only the previous release needs or sends.
//
// Membership and election. node.go follows each node from its handshake to its loss, and availability.go covers nodes
// that drain or leave. unresponsive.go and deafnodes.go cover peers whose links fail, and oldernodes.go those whose
// release is too old. fsm.go moves the cluster through its nine states. The type election chooses the Master
// (election.go), and the nodes that vote for it (voters.go).
//
// Starting and stopping. Events only issue tickets (tickets.go): the requests of clients in request*.go and
// sequence*.go, and elections, returning nodes and updates in autostarts.go. Package plan decides about each ticket
// from the values in planinput.go, and starter.go carries out its verdicts. placement.go, numbered.go and together.go
// choose the nodes, orders.go sends and receives the orders, and startprogress.go follows a start to its end.
// stepclaims.go keeps two nodes from ordering one step. stopper.go has the stops, and dependents.go makes them obey
// depends_on. takeover.go continues the sequences of a lost node.
// predict*.go play a request on a copy of the Core.
//
// Desired state. records.go replicates what users have requested, and desired.go derives which processes should run.
// done.go and downtime.go remember the past of a process, and missing.go explains why it does not run. recordstore.go
// carries the records through a restart of all nodes. successes.go decides whether a success satisfies depends_on.
//
// Failures and partitions. failure.go applies the strategies for lost processes and for the conflicts that
// conflicts.go finds. The type freezer (freeze*.go) and quorum.go implement the two partition policies.
//
// Replicas. The files replica_*.go form a scheduler of their own, with an overview in replica_programs.go. Every node
// compares the replicas that a program should have with those that it has (replica_layout.go), and the Master repairs
// the difference (replica_schedule.go). Three rules keep a program serving meanwhile: the budget limits how many
// replicas may be down (replica_budget.go), an extra replica serves during a replacement (replica_spare*.go), and a new
// process must pass its checks before the next one stops (replica_gate.go). settings*.go replicate and store the
// counts, stops and secrets. Only the files replica_*.go use the types program, layout, replica and replicaCopy.
//
// # The path of a replica
//
//  1. A section with the option replicas becomes a config.ReplicaTemplate, which the process manager publishes as an
//     offer.
//  2. Every node derives the layout in replicaScheduler.reviewProgram, so a new Master needs no handover.
//  3. The Master picks a holder in replicaScheduler.chooseReplicaNode, and orders it to add the replica. When it sees a
//     single holder, it orders the start. The holder does later restarts itself. A replica moves only after its holder
//     has removed it, or is lost.
//  4. A user's start, stop, restart or scale is a settings.Record. settingsStore.write publishes it, and the command
//     ends when all running nodes have it on disk and it has taken effect.
//
// Only budget.check decides whether a RUNNING replica may stop. A command publishes a [StopClaim], waits for the
// Master's [StopGrant], and withdraws the claim when the replica serves again. replicaScheduler.addSpare derives the
// spare, and compareRanks decides which copy of a replica stays. Package apps/deploy/pages decides whether a new
// replica works, and commands read the process.Gate that it publishes.
package cluster
