// Package recent provides an LRU map of limited size. The map suits caches, and entries that must outlive the program,
// file or peer that they describe, because no event signals when to delete such entries.
package recent
