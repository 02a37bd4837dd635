// Package fork starts child processes without waiting for their exec.
//
// An exec can block for minutes, for example when the program is on an NFS server that is down. syscall.ForkExec uses
// vfork, which suspends the calling thread until the exec is over. The runtime cannot preempt that thread, so the next
// garbage collection stops the whole daemon. The standard library offers one way around that: to exec the daemon's own
// binary first, and the program from there. But that starts a second Go runtime, and makes each start several times as
// expensive (see contributing/benchmarks.md).
//
// Start therefore calls clone with CLONE_VM and without CLONE_VFORK. The child shares the memory of the daemon, so it
// must not run Go code. Instead, a few lines of assembly run a list of system calls that the parent has prepared. As in
// the standard library, the parent learns that the exec is over when a close-on-exec pipe reaches EOF.
//
// On architectures without that assembly, and under emulators that refuse the clone, Start falls back on
// syscall.ForkExec. Unsupported reports that.
package fork
