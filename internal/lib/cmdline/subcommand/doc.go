// Package subcommand declares the subcommands of supvisors and their flags, in table.go. Their parsers, their help, the
// man page and completion read these declarations. internal/cli/entrypoint maps the names to the code that runs them.
package subcommand
