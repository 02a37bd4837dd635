// Package remote is the client's side of "supervisorctl run". [Command.Run] connects the standard streams, the terminal
// and the signals of this process to a command on a node. Package runstream has the protocol.
package remote
