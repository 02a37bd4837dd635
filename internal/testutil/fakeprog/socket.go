package fakeprog

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// serveInheritedSocket plays "serve". It takes a blocking socket by systemd's socket activation protocol, and sends its
// pid to each client. It exits on SIGTERM.
func serveInheritedSocket([]string) {
	if os.Getenv("LISTEN_PID") != strconv.Itoa(os.Getpid()) {
		panic("LISTEN_PID is not the pid of this process")
	}
	flags, err := unix.FcntlInt(3, unix.F_GETFL, 0)
	check(err)
	if flags&unix.O_NONBLOCK != 0 {
		panic("the inherited socket is non-blocking")
	}
	// FileListener makes the socket non-blocking for all processes that share it.
	ln, err := net.FileListener(os.NewFile(3, "socket"))
	check(err)
	stop := catch(syscall.SIGTERM)
	go func() {
		<-stop
		ln.Close()
	}()
	for {
		conn, err := ln.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		check(err)
		fmt.Fprint(conn, os.Getpid())
		conn.Close()
	}
}

// acceptOnce plays "accept". It accepts one connection on descriptor 0, as a FastCGI program does, and sends "hello".
func acceptOnce([]string) {
	ln, err := net.FileListener(os.Stdin)
	if err != nil {
		fmt.Println("no listener:", err)
		return
	}
	conn, err := ln.Accept()
	fmt.Println("accepted", err)
	check(err)
	conn.Write([]byte("hello"))
	conn.Close()
}
