// Package hlc provides the hybrid logical clock that orders the commands of users across a cluster.
//
// Each node has one [Clock], which stamps roll-outs, settings, and starts and stops under rules. Where two nodes
// disagree, the command with the greater timestamp wins. A command outranks every command that its node has seen.
// The wall clocks decide only between commands that were given without knowledge of each other. They do so even
// after a wall clock was ahead, and has left a timestamp from the future.
package hlc
