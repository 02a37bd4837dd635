// Package catalog remembers which replicas have run on a node, and which log files they have written. With it, the
// name of an app, a program or a replica still finds logs, crash reports and history after the process has moved to
// another node or has been removed.
//
// The catalog holds only names and paths. It never reads or deletes a log.
package catalog
