//go:build unix

package console

import (
	"os"

	"golang.org/x/sys/unix"
)

// IsTerminal reports whether f is a terminal.
func IsTerminal(f *os.File) bool {
	_, err := unix.IoctlGetTermios(int(f.Fd()), getTermios)
	return err == nil
}

// disableTerminalEcho turns the echo off if f is a terminal, and returns a function that restores it.
func disableTerminalEcho(f *os.File) (restore func()) {
	mode, err := unix.IoctlGetTermios(int(f.Fd()), getTermios)
	if err != nil {
		return func() {}
	}
	silent := *mode
	silent.Lflag &^= unix.ECHO
	unix.IoctlSetTermios(int(f.Fd()), setTermios, &silent)
	return func() { unix.IoctlSetTermios(int(f.Fd()), setTermios, mode) }
}

// ensureWindowSize gives the terminal a default size if it has none. In a container, a terminal may start with a
// size of 0, with which the line editor does not work.
func ensureWindowSize() {
	if size, err := unix.IoctlGetWinsize(int(os.Stdout.Fd()), unix.TIOCGWINSZ); err == nil && size.Col == 0 {
		_ = unix.IoctlSetWinsize(int(os.Stdout.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80})
	}
}

// useUTF8Input does nothing, because a Unix terminal chooses its own encoding.
func useUTF8Input() (restore func()) { return func() {} }

// EnableEscapes does nothing, because a Unix terminal always interprets escape sequences.
func EnableEscapes(*os.File) (restore func()) { return func() {} }

func areEscapesEnabled(*os.File) bool { return true }
