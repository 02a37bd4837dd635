// Package rollout decides how a new version reaches the nodes of a cluster one after the other, and when a rollback
// restores the previous version. A version is a set of configuration files or a release of a program.
//
// The package has no goroutines, clock or I/O. A driver (internal/apps/deploy) passes events to a [Core] and performs
// the resulting [Effects]. Every node stores one [Rollout] for each [Subject]. The Master advances the Rollout, and
// each node derives its own [Task] from it. The states of a subject are totally ordered and the later state wins, so
// the nodes converge after lost messages, a change of Master or a network partition.
//
// Start reading in rollout.go. The files are:
//
//   - rollout.go defines the replicated state and its phases.
//   - core.go defines Core and the exchange of updates between nodes. messages.go keeps them small and few.
//   - checkpoint.go splits the stored state into a checkpoint and the changes since then.
//   - order.go decides which of two states wins, and displaced.go keeps track of the versions that have lost.
//   - master.go advances a roll-out on the Master, and decides which failures cause a rollback.
//   - sitecheck.go coordinates the site check, and siteverdict.go decides whether a front page passes it.
//   - rollback.go starts, advances and ends a rollback on the Master.
//   - node.go selects the tasks of each node, including its local rollback. prune.go requests disk cleanup.
//   - replicas.go derives the plans for the scheduler of replicas from a Rollout.
//   - identity.go prevents nodes from merging the roll-outs of different clusters.
//   - progress.go formats the progress of a roll-out for users, and notes.go collects the notes of the nodes.
package rollout
