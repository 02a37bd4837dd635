// Package fence ends a process that another node is about to start, even if the daemon hangs or has died.
//
// Each lease has a Folder in memory. The daemon writes the expiry time there, and each child registers there before
// its exec (see Guard). A separate Watchdog process kills the registered processes and their descendants shortly
// before the expiry. If both the daemon and the watchdog die, a Tripwire makes the kernel kill them.
//
// One FailoverWatchdog covers all processes that would fail over, with or without a lease. When the daemon has died, it
// stops them gracefully. It takes their pids from the daemon's leftover.File, so it adds no work to a start.
//
// Start reading at fence.go and watchdog.go for leases, and at failover.go for the rest.
package fence
