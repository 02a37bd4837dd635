package disk

import (
	"strings"
	"syscall"
)

// NamesNoSpace reports whether a text has the system's message for a full disk. It is for errors of which only the text
// is left, and for the output of programs.
func NamesNoSpace(text string) bool {
	return strings.Contains(strings.ToLower(text), syscall.ENOSPC.Error())
}

// Remedy returns the advice for a failed write, as a clause in the imperative. It searches the text of the error for
// the message of an errno, because other nodes and earlier releases send only that text.
func Remedy(failure string) string {
	has := func(errno syscall.Errno) bool { return strings.Contains(failure, errno.Error()) }
	switch {
	case has(syscall.EROFS):
		return "make the file system writable (dmesg shows whether disk errors have made it read-only)"
	case has(syscall.ENOSPC), has(syscall.EDQUOT):
		return "free some disk space"
	case has(syscall.EACCES), has(syscall.EPERM):
		return "let the user of supervisord write there"
	case has(syscall.EIO):
		return "check the disk for errors with dmesg"
	}
	return "remove the cause of that error"
}
