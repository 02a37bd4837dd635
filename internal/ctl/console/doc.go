// Package console handles the terminal of supervisorctl.
//
// [Console] reads lines and passwords, with line editing if the input is a terminal. The functions in escapes.go,
// such as [Sanitize], keep untrusted text from sending control sequences to the terminal. Those in words.go wrap text,
// and quote the words of suggested commands.
package console
