//go:build unix

package remote

import "syscall"

var forwardedSignals = []forwardedSignal{
	{signal: syscall.SIGHUP, name: "SIGHUP", asksToEnd: true},
	{signal: syscall.SIGINT, name: "SIGINT", asksToEnd: true},
	{signal: syscall.SIGQUIT, name: "SIGQUIT", asksToEnd: true},
	{signal: syscall.SIGTERM, name: "SIGTERM", asksToEnd: true},
	{signal: syscall.SIGUSR1, name: "SIGUSR1"},
	{signal: syscall.SIGUSR2, name: "SIGUSR2"},
	{signal: syscall.SIGWINCH, name: "SIGWINCH"},
}
