// Package lease ensures that at most one node owns a process at a time, even during a network partition. The package
// has no goroutines, clock or I/O: a driver passes events to a [Core] and performs the resulting [Effects].
//
// Raft orders all grants and renewals. An owner counts its lease from the time at which it requested the renewal.
// Every other node counts from the later time at which that request first reached it, and requests the lease only
// after a full lease duration plus a safety margin. That request fails if the lease was renewed in the meantime.
//
// The Raft log is never written to disk. A node gets a new Raft ID whenever it joins a group, so a lost or outdated
// disk cannot make it vote twice. If a group has permanently lost its majority, a majority of the stored voters leaves
// it and founds a new group. The new group grants nothing until the old leases have expired, or until all nodes have
// reported their leases. The nodes report through the log of the new group, because any other message may be stale.
//
// Start reading in core.go. The files are:
//
//   - core.go defines Core, which acquires, renews and releases leases. view.go exports snapshots of its state.
//   - ledger.go defines the replicated state machine, and group.go connects it to the Raft library.
//   - members.go finds, founds and joins groups. voters.go changes the set of voters safely.
//   - timing.go drives the Raft clock and suppresses needless heartbeats.
//   - duration.go has the durations that a node announces and waits for.
//   - relay.go routes messages around a broken link.
//   - history.go keeps the previous owners and the finished runs of jobs across groups.
//   - release07.go has what only the previous release needs.
package lease
