package sandbox

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/landlock-lsm/go-landlock/landlock"
	ll "github.com/landlock-lsm/go-landlock/landlock/syscall"
)

// Files lists the paths that a child may access. A path with the prefix "-" may be missing.
type Files struct {
	Writable []string `json:"writable"`
	Readable []string `json:"readable,omitempty"` // A nil Readable allows reading everything.
}

// Every program may write devicePaths and read systemPaths.
const (
	devicePaths = "-/dev/null -/dev/zero -/dev/full -/dev/random -/dev/urandom -/dev/tty -/dev/ptmx -/dev/pts " +
		"-/dev/shm -/dev/mqueue"
	systemPaths = "-/usr -/lib -/lib32 -/lib64 -/libx32 -/bin -/sbin -/etc -/etc/resolv.conf -/proc -/sys"
)

const (
	readAccess  landlock.AccessFSSet = ll.AccessFSExecute | ll.AccessFSReadFile | ll.AccessFSReadDir
	writeAccess landlock.AccessFSSet = ll.AccessFSWriteFile | ll.AccessFSRemoveDir | ll.AccessFSRemoveFile |
		ll.AccessFSMakeDir | ll.AccessFSMakeReg | ll.AccessFSMakeSock | ll.AccessFSMakeFifo | ll.AccessFSMakeSym |
		ll.AccessFSRefer | ll.AccessFSTruncate
	// makeDeviceAccess is never granted, because root could create a device node and write to the whole disk.
	makeDeviceAccess landlock.AccessFSSet = ll.AccessFSMakeChar | ll.AccessFSMakeBlock
	// fileAccess holds the rights that also apply to files other than directories.
	fileAccess landlock.AccessFSSet = ll.AccessFSExecute | ll.AccessFSReadFile | ll.AccessFSWriteFile |
		ll.AccessFSTruncate
)

// ruleset returns the descriptor of a Landlock ruleset, or -1 if f is nil. The rules do not restrict connecting
// to sockets, so the sockets of other programs stay reachable.
func (f *Files) ruleset(command string) (int, error) {
	if f == nil {
		return -1, nil
	}
	handled := writeAccess | makeDeviceAccess
	if f.Readable != nil {
		handled |= readAccess
	}
	version := landlockVersion()
	if version < landlockTruncateVersion {
		handled &^= ll.AccessFSTruncate
	}
	if version < landlockReferVersion {
		handled &^= ll.AccessFSRefer
	}
	rules, err := newPathRules("writable", slices.Concat(f.Writable, strings.Fields(devicePaths)),
		(readAccess|writeAccess)&handled)
	if err == nil && f.Readable != nil {
		var more []landlock.Rule
		more, err = newPathRules("readable", slices.Concat(f.Readable, strings.Fields(systemPaths),
			[]string{"-" + command}),
			readAccess)
		rules = append(rules, more...)
		if folder := resolverFolder("/etc/resolv.conf"); folder != "" {
			rules = append(rules, landlock.PathAccess(ll.AccessFSReadFile, folder))
		}
	}
	if err != nil {
		return -1, err
	}
	fd, _, err := landlock.Config{HandledAccessFS: handled}.NewRulesetFD(rules...)
	if err != nil {
		return -1, &Error{Option: "writable", Err: err}
	}
	return fd, nil
}

func newPathRules(option string, paths []string, access landlock.AccessFSSet) (rules []landlock.Rule, err error) {
	for _, path := range paths {
		path, optional := strings.CutPrefix(path, "-")
		switch info, err := os.Stat(path); {
		case err != nil && optional:
		case errors.Is(err, fs.ErrNotExist):
			return nil, &Error{Option: option, Err: fmt.Errorf(
				"%s is missing: create it, or write -%[1]s to make it optional", path)}
		case err != nil:
			return nil, &Error{Option: option, Err: err}
		case info.IsDir():
			rules = append(rules, landlock.PathAccess(access, path))
		default:
			rules = append(rules, landlock.PathAccess(access&fileAccess, path))
		}
	}
	return rules, nil
}

// resolverFolder returns the folder of the file that the link resolv.conf leads to. systemd-resolved and NetworkManager
// replace that file by a rename, which a rule for the file itself would not survive. The result is "" if there is no
// such folder, or if it is a top-level folder such as /run, which would open too much.
func resolverFolder(link string) string {
	target, err := filepath.EvalSymlinks(link)
	if err != nil { // The resolver may write its file later.
		target, err = os.Readlink(link)
	}
	if err != nil {
		return ""
	}
	if !filepath.IsAbs(target) {
		target = filepath.Join(filepath.Dir(link), target)
	}
	folder, err := filepath.EvalSymlinks(filepath.Dir(target))
	if err != nil || filepath.Dir(folder) == "/" {
		return ""
	}
	return folder
}
