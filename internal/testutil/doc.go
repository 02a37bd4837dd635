// Package testutil groups the helpers that the tests of several packages share. The product does not import them.
package testutil
