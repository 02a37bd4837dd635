// Package recent provides a map of limited size. It suits caches, and facts that have to outlive their program, file or
// peer, so that no event says when to drop them.
package recent
