// Package ctl implements supervisorctl, the command-line client of the daemon.
//
// The client has the commands of Supervisor's supervisorctl and of the Supvisors plugin, with the same options, the
// same exit statuses and byte-identical standard output. Comments call these two programs the original clients. Where
// they print a Python exception, this client prints the same class and text, without the source location. Native
// commands are those that neither original client has.
//
// The client talks to one server, which may be this project's daemon or Supervisor itself. The server forwards calls
// to other nodes of its cluster. A managed process is a process that the cluster places on a node by its rules.
//
// Start reading at [Main] in run.go. The other files are organized as follows:
//
//   - commands.go and commands_*.go are the table of all commands, and command.go describes its entries.
//   - options.go and credentials.go read the global options. flags.go and usage.go parse and validate a command.
//   - control.go runs a command line, and shell.go is the interactive loop.
//   - call.go makes RPC calls, record.go reads their results, and nodes.go runs a command on several nodes.
//   - operation.go sends start, stop and restart to the daemon, and operation_output.go prints their events.
//   - errors.go, pytext.go, hints.go and table.go format errors, values and tables.
//   - The files cluster*.go have the commands of Supvisors. Most other files are named after their commands.
//
// The subpackages are client for the connection, console for the terminal, mcp for AI assistants, top for the
// interactive process table, view for layouts that fit a terminal, upload for the files that deploy sends, and fallback
// for servers that cannot run an operation.
package ctl
