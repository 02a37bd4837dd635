package fork

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// cloneArgs is the argument of clone3.
type cloneArgs struct {
	flags      uint64
	_          [3]uint64
	exitSignal uint64
	_          [5]uint64
	cgroup     uint64
}

// runScriptInCgroup is runScript for a child that is created in a cgroup. A process that joins a cgroup later has to
// wait for all processors, which takes 10 ms or more.
func runScriptInCgroup(s *script, cgroup string) (pid int, err error) {
	folder, err := unix.Open(cgroup, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}
	defer unix.Close(folder)
	// Some kernels kill the child at once if cgroup.kill was ever written in the cgroup of the child or of its parent.
	// The result of the first system call is therefore preset to ESRCH. A child that survives overwrites the result.
	s.calls[0].result = ^uintptr(unix.ESRCH - 1)
	args := &cloneArgs{
		flags:      unix.CLONE_VM | unix.CLONE_INTO_CGROUP,
		exitSignal: uint64(unix.SIGCHLD),
		cgroup:     uint64(folder),
	}
	result := cloneWithoutSignals(unix.SYS_CLONE3, address(s, args), unsafe.Sizeof(*args), s)
	if errno := errnoOf(result); errno != 0 {
		return 0, errno
	}
	return int(result), nil
}
