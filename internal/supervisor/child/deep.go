package child

import (
	"sync"

	"golang.org/x/sys/unix"
)

// A wide pipe is enlarged further, or made deep, while its writes are copied in batches. See batcher.
const (
	// deepSize is the size of a deep pipe. By default, Linux gives only half of it without CAP_SYS_RESOURCE.
	deepSize = 2 << 20
	// maxDeep is how many pipes may be deep at a time. At half of deepSize, they take 3 MiB more of the limit that
	// maxWide describes, which does not apply with that capability.
	maxDeep = 4
)

// deepen makes a wide pipe deep and returns its size, or 0 if it is not deep. It leaves a pipe alone if the program has
// chosen its size, because the program may need all of that room.
func (c *osChild) deepen(stream Stream) int {
	fd := c.fds[stream]
	if !c.wide[stream] || pipeSize(fd) != max(c.deep[stream], wideSize) {
		return 0
	}
	if c.deep[stream] > 0 {
		return c.deep[stream]
	}
	if c.system.deepPipeCount.Add(1) <= maxDeep {
		for _, size := range []int{deepSize, deepSize / 2} {
			if resizePipe(fd, size) {
				c.deep[stream] = size
				return size
			}
		}
	}
	c.system.deepPipeCount.Add(-1)
	return 0
}

// endDeep shrinks a deep pipe to wideSize. Call it when the pipe is empty, so that it takes no room from a burst. The
// pipe stays deep if its content does not fit.
func (c *osChild) endDeep(stream Stream) {
	fd, size := c.fds[stream], c.deep[stream]
	if size > 0 && (pipeSize(fd) != size || resizePipe(fd, wideSize)) {
		c.deep[stream] = 0
		c.system.deepPipeCount.Add(-1)
	}
}

// wakesForEachWrite reports whether the kernel wakes an edge-triggered reader for a write to a pipe that is not empty.
// Some releases of Linux from 5.5 to 5.13 do not.
var wakesForEachWrite = sync.OnceValue(func() bool {
	var ends [2]int
	if unix.Pipe2(ends[:], unix.O_CLOEXEC|unix.O_NONBLOCK) != nil {
		return false
	}
	defer closeEnds([3]int{ends[0], ends[1], -1})
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return false
	}
	defer unix.Close(epoll)
	events := []unix.EpollEvent{{Events: unix.EPOLLIN | unix.EPOLLET}}
	if unix.EpollCtl(epoll, unix.EPOLL_CTL_ADD, ends[0], &events[0]) != nil {
		return false
	}
	for range maxBatch {
		_, _ = unix.Write(ends[1], []byte{0}) // After a failure, there is no event.
		if n, _ := unix.EpollWait(epoll, events, 0); n != 1 {
			return false
		}
	}
	return true
})
