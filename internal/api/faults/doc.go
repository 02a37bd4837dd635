// Package faults converts the errors of method handlers to the RPC faults that clients receive. Handlers return the
// errors of the process manager and the cluster, and the method table converts them in one place.
//
// Start reading at [From]. secrets.go decides which callers may see a fault that quotes the configuration.
package faults
