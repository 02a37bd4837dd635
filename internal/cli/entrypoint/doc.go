// Package entrypoint implements the supvisors executable: it dispatches to subcommands, and lists the daemon's parts.
// It is separate from package main so that a test binary can run as the daemon. Start reading at [Main].
package entrypoint
