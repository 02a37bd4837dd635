// Package join is the commands "supvisors cluster init" and "supvisors join", by which a host becomes a node of a cluster with an identity of its own. They
// write files for the next start of the daemon, all of them or none.
package join
