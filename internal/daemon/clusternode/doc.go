// Package clusternode gives the daemon's parts access to the local node of the cluster. Start with [Cluster].
// Code that also runs on a standalone daemon uses [Topology] and [Scheduler].
// voters.go derives from the configuration which nodes grant leases.
package clusternode
