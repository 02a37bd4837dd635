// Package puritytest checks that a core depends only on its events: it has no goroutines, channels, locks, clock,
// randomness or I/O. The check inspects the source code, because no run could prove that.
//
// Each core calls [Check] in its file purity_test.go, where it also gives the reason for each of its [Exceptions].
package puritytest
