// Package view lays out the output of apps, why, doctor, status and nodes for a person at a terminal. It makes no
// calls and judges nothing: states, health and problems come from the daemon.
//
// Start with [Page], which fits text into the width of the terminal.
package view
