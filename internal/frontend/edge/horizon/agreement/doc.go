// Package agreement records the history of a node in the terms of Open Horizon's agent API. An agreement is a
// decision of the cluster that an application runs on this node. An instance is one run of an application. Both
// are derived from cluster commands, process state changes and cluster views, and are also written to the event
// log.
//
// Start reading at [History] in history.go. application.go follows the processes, agreement.go creates
// agreements, and store.go persists them.
//
// No caller ever blocks on the history. Ordered and Because only queue their input, and readers get the last
// published snapshot. The goroutine of Run owns all other state and never waits for the disk. Changes reach the
// disk within a second, and memory and file size are bounded.
//
// Agreements never influence what runs, so losing the file loses only history. A damaged file is moved aside
// and replaced.
package agreement
