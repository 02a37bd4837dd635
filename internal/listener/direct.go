package listener

import (
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"unsafe"
)

// maxDirect is the most that one direct call moves. Nothing can preempt it, so it has to be short.
const maxDirect = 16 << 10

// Direct returns a TCP connection that does not tell Go's scheduler of its short reads and writes, which never block. Each such notice wakes the thread that
// watches system calls, and that takes an idle daemon longer than the message itself.
func Direct(c net.Conn) net.Conn {
	if tcp, ok := c.(*net.TCPConn); ok && !raceDetector {
		return newDirect(tcp)
	}
	return c
}

type direct struct {
	*net.TCPConn
	in, out transfer
}

// transfer is one direction of a connection. It keeps the state of a call, so that none allocates.
type transfer struct {
	wait    func(func(fd uintptr) bool) error // of syscall.RawConn
	attempt func(fd uintptr) bool

	mu    sync.Mutex
	data  []byte
	moved int
	errno syscall.Errno
}

func newDirect(c *net.TCPConn) net.Conn {
	raw, err := c.SyscallConn()
	if err != nil {
		return c
	}
	d := &direct{TCPConn: c}
	d.in.prepare(syscall.SYS_READ, raw.Read)
	d.out.prepare(syscall.SYS_WRITE, raw.Write)
	return d
}

func (t *transfer) prepare(call uintptr, wait func(func(uintptr) bool) error) {
	t.wait, t.attempt = wait, func(fd uintptr) bool {
		for {
			n, _, errno := syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(&t.data[t.moved])), uintptr(len(t.data)-t.moved))
			if errno == 0 {
				t.moved += int(n)
			}
			if again := errno == syscall.EINTR || errno == 0 && call == syscall.SYS_WRITE && t.moved < len(t.data); !again {
				t.errno = errno
				return errno != syscall.EAGAIN
			}
		}
	}
}

// move returns the errors that package net would.
func (d *direct) move(op string, t *transfer, data []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.data, t.moved = data, 0
	err := t.wait(t.attempt)
	t.data = nil
	if failed, ok := err.(*net.OpError); ok {
		failed.Op = op
	} else if t.errno != 0 {
		err = &net.OpError{Op: op, Net: "tcp", Source: d.LocalAddr(), Addr: d.RemoteAddr(), Err: os.NewSyscallError(op, t.errno)}
	}
	return t.moved, err
}

func (d *direct) Read(p []byte) (int, error) {
	if len(p) == 0 || len(p) > maxDirect {
		return d.TCPConn.Read(p)
	}
	n, err := d.move("read", &d.in, p)
	if n == 0 && err == nil {
		err = io.EOF
	}
	return n, err
}

func (d *direct) Write(p []byte) (int, error) {
	if len(p) == 0 || len(p) > maxDirect {
		return d.TCPConn.Write(p)
	}
	return d.move("write", &d.out, p)
}
