// Package notify sends notifications of failures, to a command or by a POST to an address.
//
// The history of the node is the queue. The state folder records how far each receiver has been served, so nothing is
// lost while the daemon or the receiver is down. Events that are close in time share one message. A message that can
// never arrive is dropped, so that it does not hold up the others.
//
// Conflicts and the other errors of doctor are states, not events. While a receiver asks for them, this package
// watches them, and adds a record to the history for each one that lasts.
package notify
