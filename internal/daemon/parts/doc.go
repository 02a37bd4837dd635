// Package parts has no code. Its subfolders are the parts that connect the packages of the core to the daemon: they
// open them, register their routes and hooks, and hand them over in an upgrade in place.
//
// A feature that is a part as a whole, such as apps/deploy, stands with its subject instead.
package parts
