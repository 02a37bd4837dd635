package child

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// poller reports when the daemon's ends of pipes become ready. It uses one epoll instance and one goroutine,
// which waits in the Go runtime's poller, so additional pipes cost no goroutines or threads. Readiness is
// reported once, and again only after the reader has drained the descriptor and called arm. A reader that is
// still busy thus gets no redundant wake-ups.
type poller struct {
	file *os.File
	// events is the buffer for epoll_wait. Only the goroutine in run uses it.
	events [128]unix.EpollEvent

	mu sync.Mutex
	// fd is the epoll descriptor, or -1 after close.
	fd      int
	serial  int32
	watches map[int32]watch // The key is the file descriptor.
}

type watch struct {
	events uint32
	// serial filters out stale events of an earlier file that had the same descriptor number.
	serial int32
	ready  func()
}

func newPoller() (*poller, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	// The Go runtime polls only non-blocking descriptors.
	if err := unix.SetNonblock(fd, true); err != nil {
		unix.Close(fd)
		return nil, os.NewSyscallError("fcntl", err)
	}
	return &poller{file: os.NewFile(uintptr(fd), "epoll"), fd: fd, watches: make(map[int32]watch)}, nil
}

// add registers and arms a descriptor. The callback ready must not block. After close, add does nothing.
func (p *poller) add(fd int, events uint32, ready func()) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.fd < 0 {
		return nil
	}
	p.serial++
	w := watch{events: events | unix.EPOLLONESHOT, serial: p.serial, ready: ready}
	err := p.control(unix.EPOLL_CTL_ADD, fd, w)
	// The descriptor is still registered if it is adopted again after a failed upgrade.
	if errors.Is(err, unix.EEXIST) {
		err = p.control(unix.EPOLL_CTL_MOD, fd, w)
	}
	if err == nil {
		p.watches[int32(fd)] = w
	}
	return err
}

// arm requests one more callback for fd. The callback also comes if fd is already ready.
func (p *poller) arm(fd int) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	w, ok := p.watches[int32(fd)]
	if p.fd < 0 || !ok {
		return nil
	}
	return p.control(unix.EPOLL_CTL_MOD, fd, w)
}

// control calls epoll_ctl for fd. The caller must hold mu.
func (p *poller) control(op, fd int, w watch) error {
	return os.NewSyscallError("epoll_ctl", unix.EpollCtl(p.fd, op, fd,
		&unix.EpollEvent{Events: w.events, Fd: int32(fd), Pad: w.serial}))
}

// remove unregisters a descriptor. It must be called before the descriptor is closed.
func (p *poller) remove(fd int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, ok := p.watches[int32(fd)]; ok {
		delete(p.watches, int32(fd))
		_ = unix.EpollCtl(p.fd, unix.EPOLL_CTL_DEL, fd, nil)
	}
}

// run dispatches readiness events until close is called, and then returns an error.
func (p *poller) run() error {
	conn, err := p.file.SyscallConn()
	if err != nil {
		return fmt.Errorf("poll pipes: %w", err)
	}
	var failed error
	err = conn.Read(func(fd uintptr) (end bool) {
		failed = p.collect(int(fd))
		return failed != nil
	})
	return errors.Join(failed, err)
}

// collect dispatches all pending epoll events without blocking.
func (p *poller) collect(fd int) error {
	for {
		n, err := unix.EpollWait(fd, p.events[:], 0)
		if errors.Is(err, syscall.EINTR) {
			continue
		}
		if err != nil {
			return os.NewSyscallError("epoll_wait", err)
		}
		p.dispatch(p.events[:n])
		if n < len(p.events) {
			return nil
		}
	}
}

func (p *poller) dispatch(events []unix.EpollEvent) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, ev := range events {
		if w, ok := p.watches[ev.Fd]; ok && w.serial == ev.Pad {
			w.ready()
		}
	}
}

// close makes run return.
func (p *poller) close() error {
	p.mu.Lock()
	p.fd = -1
	p.mu.Unlock()
	// Close waits for run, which may need mu to dispatch events, so mu must be unlocked here.
	return p.file.Close()
}
