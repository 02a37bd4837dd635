// Package clusternode gives the daemon's parts access to the local node of the cluster. Start with [Cluster].
// voters.go derives from the configuration which nodes grant leases.
package clusternode
