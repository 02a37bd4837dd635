// Package discovery tracks the addresses and ports at which the services of programs can be reached, on this node and
// in its cluster. It builds the list of endpoints only on demand.
//
// Start reading at Directory, which returns a Snapshot of all endpoints.
package discovery
