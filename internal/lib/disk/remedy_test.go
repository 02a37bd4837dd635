package disk

import (
	"io/fs"
	"strings"
	"syscall"
	"testing"
)

func TestRemedy(t *testing.T) {
	for errno, want := range map[syscall.Errno]string{
		syscall.ENOSPC:  "free some disk space",
		syscall.EDQUOT:  "free some disk space",
		syscall.EROFS:   "make the file system writable",
		syscall.EACCES:  "let the user of supervisord write there",
		syscall.EIO:     "check the disk",
		syscall.ENOTDIR: "remove the cause",
	} {
		err := &fs.PathError{Op: "open", Path: "/var/lib/state", Err: errno}
		if got := Remedy(err.Error()); !strings.HasPrefix(got, want) {
			t.Errorf("Remedy(%q) = %q, want %q", err, got, want)
		}
	}
}
