// Package cmdline parses the command lines of supvisors and supervisorctl. A command declares each option once, as a
// Flag. The parser (parse.go), help, man pages and completion (describe.go) all read that declaration.
package cmdline
