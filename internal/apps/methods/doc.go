// Package methods declares the RPC methods that roll out configuration sets, releases and apps, and that wait for their
// certificates. It checks the arguments and converts the results. Package deploy does the work, behind the interface
// [Rollouts].
//
// The command passes the methods to the table of package api, so that the core does not import the roll-outs. Start
// reading at [All].
package methods
