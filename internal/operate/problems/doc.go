// Package problems is the part of the daemon that keeps the list of problems, which all views and notifications read.
//
// Each node runs the checks of package doctor for itself, and puts the result in a report. One node, the merger,
// collects the reports and compares the nodes. The other nodes request only its summary.
//
// Start reading at [Part.Open], then lister.go. checks.go lists the checks, inputs.go decides when their results are
// outdated, exchange.go has the requests between nodes, and watch.go keeps the list current while it has a reader.
package problems
