// Package static is the web server of a program with the option static. The daemon starts it from its own binary as an
// ordinary replica, which has the account, the limits and the sandbox of that program.
//
// main.go has the process, handler.go the responses, and site.go decides which files visitors may get.
package static
