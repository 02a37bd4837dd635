// Package leases ensures that a process with a QUORUM rule runs on at most one node at a time. Such a process needs a
// lease, which a majority of the voting nodes grants through Raft. The state machine in package lease makes the
// decisions, and this package connects it to the processes, the disk and the network. An exclusive replica is treated
// the same way. Without either in the cluster, the package stays idle.
//
// The Raft log is in memory. Each node stores the last token, the lease.VoterSet and each process's lease.History. When
// a renewal is overdue, the daemon stops the process. If it cannot, the watchdog in package supervisor/fence kills the
// process tree. If both are dead, the kernel does so through a fence.Tripwire.
//
// Start reading at part.go, loop.go and claims.go. The other files cover these topics:
//
//   - ownership.go: which processes need a lease.
//   - folders.go and watchdog.go: the folders and watchdogs that kill a process when its lease expires.
//   - voters.go and status.go: the voting nodes, and the status of leases and the majority.
//   - jobs.go, schedules.go and histories.go: scheduled jobs that run once in the cluster.
//   - takeover.go, rejoin.go and sets.go: checks that delay a start after a failover or a network partition.
//   - peers.go and store.go: messages between nodes, and the state on disk.
//   - release07.go: what only the previous release sends.
package leases
