// Package listeners feeds events to event listeners, the programs of [eventlistener:x] sections. It decides which
// listener gets which event, and buffers the events that no listener can take yet. Package event has the events and the
// protocol.
//
// The package runs no processes. The process manager creates a [Pool] for each section, lets each process join it, and
// passes on the state changes and the output of those processes.
//
// Start reading at [NewPool]. The files are:
//
//   - pool.go, deps.go: the subscription to the event bus, the locking, and the shutdown
//   - dispatch.go: the buffer, and Supervisor's rules for delivery
//   - relay.go: the result handler that prints results
//   - stats.go, stalled.go: the state of the buffer, and the listeners that get no more events
//   - saved.go: the state that survives an in-place upgrade
package listeners
