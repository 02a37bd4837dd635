// Package fence kills a process before its lease expires, even if the daemon hangs or has died.
//
// Each lease has a Folder in memory. The daemon writes the expiry time there, and each child registers there before
// its exec (see Guard). A separate Watchdog process kills the registered processes and their descendants shortly
// before the expiry. If both the daemon and the watchdog die, a Tripwire makes the kernel kill them.
//
// Start reading at fence.go, then watchdog.go.
package fence
