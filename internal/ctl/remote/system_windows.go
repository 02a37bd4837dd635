package remote

import "syscall"

var forwardedSignals = []forwardedSignal{
	{signal: syscall.SIGINT, name: "SIGINT", asksToEnd: true},
	{signal: syscall.SIGTERM, name: "SIGTERM", asksToEnd: true},
}
