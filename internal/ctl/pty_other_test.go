//go:build !linux

package ctl

import (
	"os"
	"testing"
)

func openTerminal(t *testing.T) (master, slave *os.File) {
	t.Skip("the tests can open a pseudo terminal only on Linux")
	return nil, nil
}
