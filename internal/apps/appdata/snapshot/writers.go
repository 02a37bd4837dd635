package snapshot

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// A writer is a process that has a file open or mapped for writing.
type writer struct {
	pid    int
	device uint64
	// mappedName is the base name of a mapped file. On btrfs and overlayfs, a mapping shows another device than stat.
	mappedName string
}

// writers lists the files that the processes of this host can write to without opening them.
type writers struct {
	byInode map[uint64][]writer
	// hidden lists the processes that the daemon may not inspect.
	hidden []int
}

func findWriters() (writers, error) {
	w := writers{byInode: map[uint64][]writer{}}
	processes, err := os.ReadDir("/proc")
	for _, p := range processes {
		pid, err := strconv.Atoi(p.Name())
		if err != nil {
			continue
		}
		err = cmp.Or(w.addDescriptors(pid), w.addMappings(pid))
		if err != nil && !errors.Is(err, unix.ENOENT) && !errors.Is(err, unix.ESRCH) {
			w.hidden = append(w.hidden, pid)
		}
	}
	return w, err
}

// FindOpenForWriting returns a function that reports whether one of the processes had a file open for writing.
func FindOpenForWriting(pids []int) func(base string, stat *unix.Stat_t) bool {
	w := writers{byInode: map[uint64][]writer{}}
	for _, pid := range pids {
		_ = w.addDescriptors(pid) // The process may have exited.
	}
	return func(base string, stat *unix.Stat_t) bool { return len(w.lookUp(base, stat)) > 0 }
}

func (w writers) addDescriptors(pid int) error {
	dir, err := os.Open(fmt.Sprintf("/proc/%d/fd", pid))
	if err != nil {
		return err
	}
	defer dir.Close()
	fd := int(dir.Fd())
	names, err := dir.Readdirnames(0)
	for _, name := range names {
		// The mode of the link shows how the file was opened.
		var link unix.Stat_t
		err := unix.Fstatat(fd, name, &link, unix.AT_SYMLINK_NOFOLLOW)
		if err != nil || link.Mode&unix.S_IWUSR == 0 {
			continue
		}
		// The flag avoids waiting for the network file system of an unrelated process.
		var file unix.Statx_t
		err = unix.Statx(fd, name, unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE|unix.STATX_INO, &file)
		if err == nil && file.Mode&unix.S_IFMT == unix.S_IFREG {
			device := unix.Mkdev(file.Dev_major, file.Dev_minor)
			w.byInode[file.Ino] = append(w.byInode[file.Ino], writer{pid: pid, device: device})
		}
	}
	return err
}

func (w writers) addMappings(pid int) error {
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	for line := range strings.Lines(string(maps)) {
		// A line reads "7f00-7f10 rw-s 00000000 fe:00 1234 /path".
		_, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if len(rest) < 4 || rest[1] != 'w' || rest[3] != 's' {
			continue
		}
		var offset, inode uint64
		var major, minor uint32
		if _, err := fmt.Sscanf(rest[4:], " %x %x:%x %d", &offset, &major, &minor, &inode); err == nil {
			found := writer{pid: pid, device: unix.Mkdev(major, minor), mappedName: filepath.Base(rest)}
			w.byInode[inode] = append(w.byInode[inode], found)
		}
	}
	return err
}

// lookUp returns the writers of the file with the base name.
func (w writers) lookUp(name string, stat *unix.Stat_t) []writer {
	var found []writer
	for _, candidate := range w.byInode[stat.Ino] {
		if candidate.device == uint64(stat.Dev) || candidate.mappedName == name {
			found = append(found, candidate)
		}
	}
	return found
}

func (w writer) String() string {
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", w.pid))
	return fmt.Sprintf("process %d (%s)", w.pid, bytes.TrimSpace(name))
}
