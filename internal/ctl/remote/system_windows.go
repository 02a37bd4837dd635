package remote

import (
	"os"
	"syscall"

	"golang.org/x/sys/windows"
)

var forwardedSignals = []forwardedSignal{
	{signal: syscall.SIGINT, name: "SIGINT", asksToEnd: true},
	{signal: syscall.SIGTERM, name: "SIGTERM", asksToEnd: true},
}

// enableEscapes makes the console interpret escape sequences. Consoles before Windows 10 print them instead.
func enableEscapes(out *os.File) (restore func()) {
	handle := windows.Handle(out.Fd())
	var mode uint32
	if err := windows.GetConsoleMode(handle, &mode); err != nil {
		return func() {}
	}
	_ = windows.SetConsoleMode(handle, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING)
	return func() { _ = windows.SetConsoleMode(handle, mode) }
}
