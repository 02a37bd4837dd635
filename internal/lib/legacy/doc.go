// Package legacy and its subpackages read what earlier releases stored or sent.
//
// Those releases wrote messages without a machine-readable kind. The functions in this package derive the missing
// values from the text. Their strings are frozen copies: do not update them when a message changes. The subpackage
// bolt reads the old databases, and rpcorder implements the old protocol for orders between nodes.
//
// The cores call this package, so its functions must stay pure: they read no clock and do no I/O.
//
// A package that calls this one cannot also be imported by it. Code that needs the types of its caller therefore
// stays with the caller, in a file named legacy.go:
//
//   - internal/process completes a Snapshot and a Cause while it restores them. The results have its own types
//     SpawnErrKind and WaitKind.
//   - internal/cluster has the methods that complete a ProcessInfo and a Drain.
//   - internal/apps/rollout splits the text of a failure into its cause, output and advice.
//   - internal/state/history derives the Event of a Record while it reads the history.
//   - internal/cluster/node connects rpcorder to the unexported parts of a Node that sign requests and carry out orders.
//   - internal/config/envfile compares the old syntax of environment files with the current syntax. This would
//     cause no import cycle, but the two parsers share unexported functions.
//
// The migration of files belongs to their owners: internal/state/history/eventlog replaces a database that bolt has read,
// and internal/state moves an old state folder.
package legacy
