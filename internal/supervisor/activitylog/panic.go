package activitylog

import (
	"fmt"
	"log/slog"
	"runtime/debug"
)

// RecoverPanic recovers from a panic in the named task and logs it. Background tasks defer it, so that a bug in one
// task does not take down the daemon and all programs.
func RecoverPanic(log *slog.Logger, task string) {
	if v := recover(); v != nil {
		log.Error("panic, please report it", "in", task, "panic", fmt.Sprint(v), "stack", string(debug.Stack()))
	}
}
