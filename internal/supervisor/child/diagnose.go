package child

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/supervisor/executable"
)

// causeSeparator separates Supervisor's error message from the explanation and hint that this daemon appends.
const causeSeparator = "; "

// appendCause appends an explanation, unless it is empty, to one of Supervisor's error messages.
func appendCause(words, cause string) string {
	if cause == "" {
		return words
	}
	return words + causeSeparator + cause
}

// explainExecError explains why the kernel refused to execute a file, or returns "" if it has nothing to add.
// It runs in the child that failed, and thus with that child's permissions. A successful start never pays for
// it.
func explainExecError(path string, args, env []string, err error) string {
	if errors.Is(err, unix.E2BIG) {
		return explainTooLong(args, env)
	}
	if text := explainResourceError(err); text != "" {
		return text
	}
	if errors.Is(err, unix.EACCES) && path == Self() {
		return "the program's user must be able to execute the daemon's binary: give that file the mode 755"
	}
	if errors.Is(err, unix.ETXTBSY) {
		return fmt.Sprintf("another process has %s open for writing: install a program under another name, "+
			"then rename it", ini.Repr(path))
	}
	return explainProgramFile(path, err, 0)
}

// explainMissingCommand explains why a command that seems to exist was not found. It returns "" if the file
// simply does not exist.
func explainMissingCommand(program string, err error) string {
	_, linkErr := os.Lstat(program)
	switch {
	case !strings.Contains(program, "/"):
		return ""
	case linkErr == nil || !errors.Is(err, fs.ErrNotExist):
		return explainPath(program)
	case !filepath.IsAbs(program):
		folder, _ := os.Getwd()
		return fmt.Sprintf("a relative path is resolved from the daemon's directory, %s, not from the program's: "+
			"write the full path", ini.Repr(folder))
	}
	return ""
}

// explainResourceError names the exhausted resource and how to raise its limit. It returns "" for other errors.
func explainResourceError(err error) string {
	switch {
	case errors.Is(err, unix.EAGAIN):
		return fmt.Sprintf("%s has reached its limit on processes: raise minprocs, its limit (ulimit -u), "+
			"or the limit of the container (pids.max)", describeCurrentUser())
	case errors.Is(err, unix.ENOMEM):
		return "there is too little memory, or the container is at its limit"
	case errors.Is(err, unix.EMFILE):
		var limit unix.Rlimit
		_ = unix.Getrlimit(unix.RLIMIT_NOFILE, &limit)
		return fmt.Sprintf("the limit is %d: raise minfds, and the hard limit (ulimit -Hn, LimitNOFILE) if it is below",
			limit.Cur)
	case errors.Is(err, unix.ENFILE):
		return "the whole system has too many open files: raise fs.file-max"
	}
	return ""
}

// The kernel limits each string of an execve call to maxString bytes, and all strings together to 1/stackShare
// of the stack limit.
const (
	maxString  = 128 << 10
	stackShare = 4
)

// explainTooLong names the argument or environment variable that exceeds the limits of execve.
func explainTooLong(args, env []string) string {
	total := 0
	for i, arg := range args {
		if len(arg) >= maxString {
			return fmt.Sprintf("argument %d (%.20s…) has %d bytes, and Linux allows %d: pass it in a file", i,
				ini.Repr(arg), len(arg), maxString-1)
		}
		// Each string also needs a terminating zero byte and an 8-byte pointer.
		total += len(arg) + 9
	}
	for _, variable := range env {
		if name, _, _ := strings.Cut(variable, "="); len(variable) >= maxString {
			return fmt.Sprintf("the environment variable %s has %d bytes, and Linux allows %d: pass it in a file",
				name, len(variable), maxString-1)
		}
		total += len(variable) + 9
	}
	return fmt.Sprintf("arguments and environment have %d bytes together, "+
		"more than a %dth of the stack limit (ulimit -s)", total, stackShare)
}

// explainProgramFile explains why the file at path cannot be executed. It follows the interpreters of scripts,
// and depth limits that recursion.
func explainProgramFile(path string, err error, depth int) string {
	if text := explainPath(path); text != "" {
		return text
	}
	if unix.Access(path, unix.X_OK) != nil {
		var fs unix.Statfs_t
		if unix.Statfs(path, &fs) == nil && fs.Flags&unix.ST_NOEXEC != 0 {
			return fmt.Sprintf("the file system of %s is mounted noexec: put the program elsewhere, "+
				"or run it as an argument of its interpreter", ini.Repr(path))
		}
		return fmt.Sprintf("%s may not execute %s: chmod a+x", describeCurrentUser(), ini.Repr(path))
	}
	file, openErr := os.Open(path)
	if openErr != nil {
		return "" // The file is executable but not readable.
	}
	defer file.Close()
	head := make([]byte, executable.HeadSize)
	n, _ := file.ReadAt(head, 0)
	program := executable.File{Name: ini.Repr(path), Head: head[:n], Loader: executable.Loader(file), HasFailed: true}
	if text := program.Explain(explainPath); text != "" {
		return text
	}
	switch interpreter := program.Interpreter(); {
	case len(interpreter) > 0 && depth < 4:
		return explainProgramFile(interpreter[0], err, depth+1)
	case len(interpreter) > 0:
		return fmt.Sprintf("%s names itself as its interpreter", ini.Repr(path))
	case errors.Is(err, unix.EACCES), errors.Is(err, unix.EPERM):
		return "the file's permissions allow execution, but a security module (SELinux, AppArmor, seccomp) denies it"
	}
	return ""
}

// explainPath explains why this process cannot reach path: the file is missing, or a parent directory is
// inaccessible. It returns "" if the path is reachable.
func explainPath(path string) string {
	path, err := filepath.Abs(path)
	if err != nil {
		return ""
	}
	if parent := filepath.Dir(path); parent != path {
		if text := explainDirectory(parent); text != "" {
			return text
		}
	}
	_, err = os.Stat(path)
	switch {
	case err == nil:
		return ""
	case !errors.Is(err, fs.ErrNotExist):
		return fmt.Sprintf("%s: %s", ini.Repr(path), errnoName(errors.Unwrap(err)))
	}
	if to, err := os.Readlink(path); err == nil {
		return fmt.Sprintf("%s is a link to %s, which does not exist", ini.Repr(path), ini.Repr(to))
	}
	return ini.Repr(path) + " does not exist"
}

// explainDirectory explains why this process cannot enter a directory. It returns "" if it can.
func explainDirectory(path string) string {
	if text := explainPath(path); text != "" {
		return text
	}
	if info, err := os.Stat(path); err == nil && !info.IsDir() {
		return ini.Repr(path) + " is not a directory"
	}
	if unix.Access(path, unix.X_OK) != nil {
		return fmt.Sprintf("%s may not enter %s", describeCurrentUser(), ini.Repr(path))
	}
	return ""
}

// describeCurrentUser returns "user UID" for the user that this process runs as.
func describeCurrentUser() string { return fmt.Sprintf("user %d", syscall.Getuid()) }

// explainLogError explains why a log file cannot be opened.
func explainLogError(err error) string {
	var failed *fs.PathError
	if !errors.As(err, &failed) {
		return explainResourceError(err)
	}
	path := ini.Repr(failed.Path)
	switch {
	case errors.Is(err, unix.EISDIR):
		return path + " is a directory: a log is a file in it"
	case errors.Is(err, unix.EROFS):
		return path + " is on a read-only file system: use another path, NONE, or /dev/stdout with maxbytes=0"
	case errors.Is(err, unix.ENOSPC), errors.Is(err, unix.EDQUOT):
		return "there is no disk space for " + path
	case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ENOTDIR), errors.Is(err, unix.EACCES),
		errors.Is(err, unix.EPERM):
		if text := explainDirectory(filepath.Dir(failed.Path)); text != "" {
			return fmt.Sprintf("%s cannot be opened: %s", path, text)
		}
		return fmt.Sprintf("%s may not write %s", describeCurrentUser(), path)
	}
	if text := explainResourceError(err); text != "" {
		return text
	}
	return path + " cannot be opened"
}
