// Package methods declares the RPC methods that roll out configuration sets, releases and apps, and that wait for their
// certificates. It checks the arguments and converts the results. Package deploy does the work, behind the interface
// [Rollouts].
//
// Package cli/entrypoint passes the methods to the table of package api, so that api does not import this package.
// Start reading at [All].
package methods
