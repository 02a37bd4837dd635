// Package join implements the commands "supvisors cluster init" ([InitCluster]) and "supvisors join" ([Main]), which
// make a host a node of a cluster that authenticates nodes by certificates.
//
// join.go has the command line, and steps.go the steps of both commands. settings.go decides which options are
// missing, edit.go and host.go write the files, tokens.go sets aside the tokens of a host from outside the cluster,
// restart.go reloads the daemon, and invite.go prints the commands for other hosts and for a laptop.
package join
