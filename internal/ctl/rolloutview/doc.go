// Package rolloutview presents a roll-out to a user at a terminal. Scripts get the daemon's progress lines instead.
//
// A [View] receives each new state of the roll-out. It separates the text that must stay on the screen, such as warnings
// and the cause of a failure, from a table of the nodes, which the caller redraws. The package performs no I/O.
package rolloutview
