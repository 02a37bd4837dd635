// Package parts groups the parts that connect the packages of the core to the daemon: they open them, register their
// routes and hooks, and hand them over in an upgrade in place.
//
// If a whole feature is one part, as apps/deploy is, that part belongs in the folder of its topic instead.
package parts
