package console

import (
	"os"

	"golang.org/x/sys/windows"
)

// IsTerminal reports whether f is a terminal.
func IsTerminal(f *os.File) bool {
	var mode uint32
	return windows.GetConsoleMode(windows.Handle(f.Fd()), &mode) == nil
}

// disableTerminalEcho turns the echo off if f is a terminal, and returns a function that restores it.
func disableTerminalEcho(f *os.File) (restore func()) {
	handle := windows.Handle(f.Fd())
	var mode uint32
	if err := windows.GetConsoleMode(handle, &mode); err != nil {
		return func() {}
	}
	windows.SetConsoleMode(handle, mode&^windows.ENABLE_ECHO_INPUT)
	return func() { windows.SetConsoleMode(handle, mode) }
}

// ensureWindowSize does nothing, because a Windows console always has a size.
func ensureWindowSize() {}

// useUTF8Input makes the console deliver its input in UTF-8, and returns a function that restores the code page.
func useUTF8Input() (restore func()) {
	const utf8CodePage = 65001
	previous, err := windows.GetConsoleCP()
	if err != nil {
		return func() {}
	}
	windows.SetConsoleCP(utf8CodePage)
	return func() { windows.SetConsoleCP(previous) }
}

// EnableEscapes makes the console interpret escape sequences. Consoles before Windows 10 print them instead.
func EnableEscapes(out *os.File) (restore func()) {
	handle := windows.Handle(out.Fd())
	var mode uint32
	if err := windows.GetConsoleMode(handle, &mode); err != nil {
		return func() {}
	}
	_ = windows.SetConsoleMode(handle, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING)
	return func() { _ = windows.SetConsoleMode(handle, mode) }
}

// areEscapesEnabled reports whether EnableEscapes has succeeded.
func areEscapesEnabled(out *os.File) bool {
	var mode uint32
	err := windows.GetConsoleMode(windows.Handle(out.Fd()), &mode)
	return err == nil && mode&windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING != 0
}
