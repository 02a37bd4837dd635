// Package child runs the operating system process behind each supervised process. It starts, stops and signals
// the child, writes to its stdin, copies its output to logs, and reports its state changes.
//
// Start reading at Actor, which describes the ownership rules, and then at Actor.step. The package guarantees:
//
//   - Notify and the Hooks are called one at a time, in the order of the events. All output that a child left in
//     its pipes is read before its exit is reported.
//   - Info and Watch never wait for the actor.
//   - A blocking call returns when its context ends. An operation that has already begun continues.
//   - An idle process costs no wake-up and no goroutine, and no process needs an OS thread of its own.
//   - A child inherits only the descriptors 0, 1 and 2, and its configured sockets.
//   - An actor can be frozen between two jobs and restored after an in-place upgrade, in which the daemon executes
//     a new binary and keeps its pid, children and descriptors. See Actor.Freeze.
//
// System is the real Spawner. It is the only caller of wait4 in the daemon and reaps all children, including
// inherited orphans. No other code in a process that runs a System may start children, because os/exec and
// os.StartProcess would lose the exit status to the System.
//
// The files are organized as follows:
//
//   - The actor: actor.go, config.go, mailbox.go, step.go, watch.go, restart.go, unresponsive.go.
//   - Starting: launch.go, command.go, hook.go, parallel.go, sandbox.go, diagnose.go.
//   - Health checks: check.go, notify.go.
//   - Stopping descendants: group.go, tree.go.
//   - All processes of an app: appprocesses.go, apppause.go.
//   - Output: session.go, output.go, copier.go, logs.go, target.go, filequeue.go, asyncwriter.go, tail.go.
//   - Output that is copied in batches: batch.go, deep.go, alarm.go.
//   - Clustering: lease.go, leasetree.go, takeover.go, addresses.go, addresswatch.go.
//   - Upgrades and recovery after a daemon crash: freeze.go, leftover.go, poststop.go.
//   - The operating system: spawner.go, system.go, reaper.go, poller.go, pipes.go, exec.go, resources.go.
package child
