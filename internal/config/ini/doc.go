// Package ini parses the syntax of supervisord.conf: the dialect of Python's RawConfigParser that Supervisor
// uses, [include] files, %(name)s placeholders and value types.
//
// A [Document] yields the same values as Supervisor's parser. It also records the file and line of each section
// and option, and parsing reports every invalid line instead of only the first. [Expand] never expands its own
// output, so no input can cause a loop. The value parsers return Supervisor's error messages, because scripts
// depend on them.
//
// Start with [Load] in include.go and with document.go. lexer.go holds the line syntax, convert.go the value
// parsers, and editor.go the code that edits a file without changing its formatting.
//
// The package only reads files and the user database. A Document is safe for concurrent reads, but not while it
// is being modified.
package ini
