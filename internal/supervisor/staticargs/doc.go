// Package staticargs defines the command line of the web server for a program with the option static. The process
// manager builds it with [Options.Args], and the server, which is in internal/apps/ingress/static, reads it with
// [Parse]. The package also says which files that server hides, beginning with [IsPrivate].
package staticargs
