// Package join implements the commands "supvisors cluster init" ([Found]) and "supvisors join" ([Main]), which
// make a host a node of a cluster that authenticates nodes by certificates. Both commands only write files for
// the next start of the daemon, and they change nothing if they fail.
package join
