// Package probe asks programs whether they are ready, or alive.
//
// What it guarantees:
//
//   - A Prober at rest costs one timer, whatever the number of its tasks: no goroutine, no thread, no descriptor.
//   - Checks do not wait for each other. A connection on this host is there, or refused, at once, and takes no goroutine. Anything else
//     is waited for by 256 goroutines at most, so that programs that hang cannot use up the daemon's descriptors. Only when as many hang at
//     the same time do others wait for them, and then have their full time to answer.
//   - A task is asked one question at a time, and a command that was killed has ended before it is run again.
//
// A program does not notice a tcp:// check: the connection is reset before accept could return it. So no log fills up, no server counts an aborted client,
// and no local port stays in use. The kernel completes the handshake, so the check cannot tell a program that hangs
// from one that works. An http:// check or a command can.
package probe
