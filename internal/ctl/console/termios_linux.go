package console

import "golang.org/x/sys/unix"

// These ioctl requests read and change the settings of a terminal.
const (
	getTermios = unix.TCGETS
	setTermios = unix.TCSETS
)
