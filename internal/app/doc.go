// Package app implements the supvisors executable: it dispatches to the subcommands, and lists the parts of the daemon.
// It is separate from package main so that a test binary can run as the daemon. Start reading at [Main].
package app
