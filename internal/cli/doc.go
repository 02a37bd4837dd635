// Package cli groups the packages that make up the command supvisors.
//
// Package entrypoint dispatches the command line, and wires the parts of the daemon together. Each other package is a
// subcommand that runs without the daemon. The command supervisorctl is in package ctl.
package cli
