// Package probe runs the readiness and liveness checks of programs. Start reading at Prober.Start in prober.go.
// schedule.go decides when checks run, and checks.go selects the implementation for each kind of check.
//
// The package guarantees:
//
//   - An idle Prober costs one timer, regardless of the number of tasks, and no goroutine, thread or descriptor.
//   - Checks do not wait for each other. A local connection succeeds or fails at once and needs no goroutine. Other
//     checks share at most 256 goroutines, so that hanging programs cannot exhaust the daemon's descriptors. Checks
//     queue only if that many hang at once, and a queued check still gets its full timeout.
//   - The checks of one task never overlap. A command that was killed has exited before it runs again.
//
// A program does not notice a tcp:// check, because the connection is reset before accept can return it. The
// check thus fills no log, counts as no aborted client, and leaves no local port in use. Since the kernel
// completes the handshake, a tcp:// check cannot detect a hanging program. An http:// check or a command can.
package probe
