//go:build !linux

package ptytest

import (
	"os"
	"testing"
)

// Open returns both ends of a new terminal, or skips the test if the system has none. The caller closes slave.
func Open(t testing.TB) (master, slave *os.File) {
	t.Skip("the tests can open a pseudo terminal only on Linux")
	return nil, nil
}

// setWidth is never reached, because Open skips the test.
func setWidth(testing.TB, *os.File, uint16) {}
