// Package run is the part that serves "supervisorctl run": one-off commands with the settings of an app's program.
//
// Start with serve.go, which admits a client and reads its request. If another node is to run the command, relay.go
// passes the frames on. On the acting node, spec.go decides with which settings the caller may run it, and command.go
// connects the process to the stream. Package runstream has the protocol.
package run
