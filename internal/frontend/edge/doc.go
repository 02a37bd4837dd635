// Package edge groups the packages that implement the APIs of two platforms for edge devices.
//
// Package balena implements the device API, whose routes are in rest/device. Package horizon implements the agent API,
// whose routes are in rest/agent. Neither uses the method table: they call the process manager and the cluster
// directly. Their options are in package config, and the event log of the agent API is in state/history/eventlog.
package edge
