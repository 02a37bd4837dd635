// Package plan decides when the cluster starts a process that is not a replica. Start reading at [Decide].
//
// An event, such as a request or the loss of a node, only issues a [Ticket], which says that a start is wanted. Decide
// receives the cluster as values, and gives each process a [Verdict]. Package cluster carries out the verdicts for its
// own tickets, and then asks again. Nodes publish their tickets, so every node can compute the same verdicts to explain
// them to a user.
//
// A ticket passes these checks in order. The first one that objects gives the verdict.
//
//  1. Is the start still wanted, and does the ticket's [Kind] allow it? See admission.go.
//  2. Has a required earlier process failed? See sequence.go.
//  3. Does another application come first? See lanes.go.
//  4. Must the application repeat its steps, because nothing of it is left? See repeats.go.
//  5. Does an earlier process of the application come first? See sequence.go.
//  6. Which hosts lack a step? See hosts.go.
//
// The package does not choose among the nodes that may take a process, and keeps no state.
//
// # Leases and deferred starts
//
// A process with the partition policy QUORUM runs only under a lease, which a majority of the voters must grant. Its
// ticket gets Start even without a majority, and the process then waits for the lease on its node. The exception is a
// start for which steps would have to run first. It is withdrawn with NoMajority, so that no step runs for a process
// that cannot follow.
//
// Package cluster sets [WantDeferred] for a process that was withdrawn in this way. It also sets it for the processes
// after a required one that cannot become ready for now, for example because no majority grants its lease, and ends
// their tickets. Decide gives a deferred process Start once the required processes before it are ready, and a majority
// is connected if it needs a lease. The Master then issues a ticket of the kind [Deferred].
//
// # No starts wait for each other
//
// Every wait is for something that comes earlier in the start order, except the wait in a node's queue of users'
// commands, which follows the order of those commands. The start order has no cycle, so every cycle of waits passes
// through a queue. If the waits form a cycle, Decide therefore ignores the queues, and the earliest ticket can move. A
// new check must keep this argument true: it may make a ticket wait only for an earlier process.
//
// # Terms
//
//   - A step is a wait_exit program in a start sequence, such as a mount or a migration.
//   - An application stays together if its distribution is SINGLE_INSTANCE or SINGLE_NODE.
//   - A host step has the step_scope HOST. A step without a step_scope is pinned if only one node may run it.
//   - A step is tied to a host if it is a host step, if it is pinned, or if it has no step_scope and its application
//     stays together. The success of a tied step lapses when its node restarts.
//   - A cold start is the automatic start of all applications after the whole cluster was down.
//   - A repair restores a process that was running, as in a failover, a drain or a restart.
//   - "Earlier" and "later" refer to the start order, which start_sequence defines.
//   - A ticket is under way once a node has been ordered to start its process, or was found to run it.
package plan
