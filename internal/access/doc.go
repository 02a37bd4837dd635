// Package access groups the packages that decide who reaches the daemon, and what each caller may do.
//
// Package listener opens the sockets, package auth checks logins and roles, and package login defines the string that
// a client needs to reach a cluster. The certificates with which nodes recognize each other are in cluster/node.
package access
