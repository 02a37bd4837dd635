// Package buildtest provides tests with the binaries of this project, built the same way as for users.
package buildtest
