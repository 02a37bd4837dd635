// Command supvisors is the daemon: a process manager that replaces supervisord. If its configuration has the section
// [rpcinterface:supvisors], the daemon is also a node of a cluster.
//
// The implementation is in package internal/cli/entrypoint.
package main
