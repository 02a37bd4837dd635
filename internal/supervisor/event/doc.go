// Package event defines Supervisor's event types and payloads (event.go, type.go, payload.go), the bus that
// carries events inside the daemon (bus.go), and the daemon's side of the event listener protocol
// (listener.go).
//
// Bus.Publish never blocks. Events that have a subscriber get serial numbers, and all subscribers receive them
// in that order. Each subscriber has a bounded queue that drops its oldest entries. A subscriber that has
// drained its queue knows exactly how many events it lost.
//
// The listener protocol is a pure state machine without goroutines or I/O. Its memory use is bounded, whatever
// a listener sends.
package event
