// Package notify sends notifications of failures, to a command or by a POST to an address.
//
// A receiver whose section has no option "when" gets the list of problems. Start reading at [announcer]: a [situation]
// assigns the problems to incidents, and [incidents] decides when each opens and closes. Every node with the receiver
// does that. The nodes take [turns] to send, and share a [ledger] of what was sent, so a message goes out once.
//
// Three rules prevent false alerts. A node that misses half of its cluster or more checks the problems that a cut link
// would explain before it sends them; see [contact]. If users have drained or shut down the nodes of a process, its
// alert is delayed; see [quietPeriods]. A problem that is over before its alert can be sent gets only its recovery
// message; see [unsentIncident].
//
// For a receiver that lists its events, the history of the node is the queue. Conflicts and other problems are states,
// not events, so this package adds a record to the history for each one that lasts.
//
// The state folder records how far each receiver has been served, so nothing is lost while the daemon or the receiver
// is down. Events that are close in time share one message. A message that can never arrive is dropped, so that it does
// not hold up the others.
package notify
