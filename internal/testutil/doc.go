// Package testutil has no code. Its subfolders are helpers that the tests of several packages share. The product does
// not import them.
package testutil
