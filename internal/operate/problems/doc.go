// Package problems is the part of the daemon that keeps the list of problems, which all views and notifications read.
//
// Each node runs the checks of package doctor for itself, and puts the result in a report. One node, the merger,
// collects the reports and compares the nodes. The other nodes request only its summary.
//
// Start reading at [Part.Open], then lister.go. checks.go lists the checks, inputs.go decides when their results are
// outdated, exchange.go has the requests between nodes, and watch.go keeps the list current while it has a reader.
//
// # The path of a problem
//
//  1. Each node runs Part.ownChecks. A check that hangs delays no other, and makes the node's health unknown.
//  2. The Master collects the reports in exchange.gather. Other nodes request its summary, and list alone if they get
//     none.
//  3. lister.collect adds the problems of programs from the node's own view, so the list never lags behind a command.
//  4. doctor.Merge folds consequences into their cause. The commands doctor and apps, the dashboard, metrics and
//     notifications all read the resulting doctor.List.
package problems
