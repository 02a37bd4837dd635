// Package intent describes what users have asked of processes. It is pure: it reads no clock and no file.
//
// A [Command] is one request to start, stop or restart processes. Each method that starts or stops a process takes it
// as an argument. Package carrier brings it to the RPC methods.
//
// Five stores remember the commands: wishes.json and jobs.json of a node, managed.json and replicas.json of the cluster,
// and owners.json of the leases. Each presents its entries as a [Record], and a [Book] reads them by one rule: the latest
// command that covers a process wins. Supervisor.Book chooses the store for a process.
//
// A command gets one [Stamp] when it begins. The node that would spawn a child asks [Book.Admits] last, and so refuses a
// start that a later stop has overtaken.
package intent
