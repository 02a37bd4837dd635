package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
)

const (
	// lastReportTimeout is how long a finished ingress waits for the daemon to fetch its last counts and log lines.
	lastReportTimeout = 5 * time.Second
	// socketCheckPeriod is how often an ingress without a daemon checks that its control socket still has a file.
	socketCheckPeriod = time.Second
)

// Main runs an ingress whose standard input is a control connection, and returns the exit status.
func Main(stderr io.Writer) int {
	conn, _ := net.FileConn(os.Stdin) // An error fails the type assertion.
	first, isUnix := conn.(*net.UnixConn)
	if !isUnix {
		fmt.Fprintf(stderr, "Error: %s is not a command for users: the daemon runs it when an app "+
			"has a domain\n", control.Command)
		return 2
	}
	os.Stdin.Close()
	// These signals are meant for the daemon, but may be sent to all processes of its service.
	signal.Ignore(syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGPIPE)
	terminated, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()

	p := &process{daemonUID: os.Geteuid(), started: make(chan struct{})}
	abandoned := make(chan struct{})
	go func() {
		defer close(abandoned)
		for conn := first; conn != nil; conn = p.awaitDaemon() {
			control.Serve(conn, p.handle)
		}
	}()
	select {
	case <-p.started:
	case <-abandoned:
		return 1
	}
	select {
	case <-terminated.Done():
	case <-abandoned:
	case <-p.server.finished:
	}
	p.server.retire(true)
	<-p.server.finished
	select {
	case <-abandoned:
	case <-time.After(lastReportTimeout):
	}
	return 0
}

// A process performs the requests of one daemon after the other.
type process struct {
	daemonUID int
	// started is closed when the privileges are dropped and server is set.
	started chan struct{}
	server  *server
	// socket is nil until the daemon has passed it.
	socket atomic.Pointer[controlSocket]
}

// A controlSocket is where later daemons connect.
type controlSocket struct {
	listener *net.UnixListener
	// file is an O_PATH descriptor of the socket's file.
	file int
}

func (p *process) handle(
	ctx context.Context, req control.Request, sockets []control.Socket,
) (response control.Response, returned []control.Socket, err error) {
	select {
	case <-p.started:
	default:
		return response, nil, p.start(req)
	}
	s := p.server
	switch {
	case req.Op == control.AcceptDaemons && len(sockets) == 2:
		err = p.acceptDaemons(sockets[0], sockets[1])
	case req.Op == control.SetTable && req.Table != nil:
		err = s.setTable(req.Table)
	case req.Op == control.SetPorts && len(sockets) == len(req.Schemes):
		err = s.setPorts(req.Schemes, sockets)
	case req.Op == control.GetPorts:
		response.Schemes, returned, err = s.duplicatePorts()
	case req.Op == control.ServeHop && len(sockets) == 1:
		err = s.serveHop(sockets[0])
	case req.Op == control.Drain:
		s.proxy.Drain(ctx, req.Replica)
	case req.Op == control.Report:
		response.IsRetired = s.isRetired.Load()
		if req.TakesCounts {
			response.Counts = s.proxy.TakeCounts()
		}
	case req.Op == control.ReadLog:
		response.Log, response.DroppedLines = s.accessLog.take(ctx, s.finished)
	case req.Op == control.Retire:
		s.retire(req.HasSuccessor)
	case req.Op == control.AwaitEnd:
		select {
		case <-s.finished:
		case <-ctx.Done():
			err = ctx.Err()
		}
	default:
		err = fmt.Errorf("the ingress cannot handle a control request from the daemon: the request %q is unknown "+
			"or incomplete", req.Op)
	}
	return response, returned, err
}

func (p *process) start(req control.Request) error {
	switch {
	case req.Op == control.Report:
		return nil
	case req.Op != control.Start || req.Settings == nil:
		return errors.New("the ingress has not started")
	}
	if err := dropPrivileges(req.Settings.UID, req.Settings.GID); err != nil {
		return err
	}
	p.server = newServer(*req.Settings, defaultLimits())
	close(p.started)
	return nil
}

func (p *process) acceptDaemons(socket, file control.Socket) error {
	ln, err := socket.Listener()
	if err != nil {
		return err
	}
	fd, err := unix.Dup(int(file))
	if err != nil {
		ln.Close()
		return os.NewSyscallError("dup", err)
	}
	p.socket.Store(&controlSocket{listener: ln.(*net.UnixListener), file: fd})
	return nil
}

// awaitDaemon returns the connection of the next daemon, or nil if no daemon can find this process any more.
func (p *process) awaitDaemon() *net.UnixConn {
	socket := p.socket.Load()
	for socket != nil && socket.hasFile() {
		deadline := time.Now().Add(socketCheckPeriod)
		_ = socket.listener.SetDeadline(deadline) // The listener is never closed.
		conn, err := socket.listener.AcceptUnix()
		switch {
		case err != nil:
			time.Sleep(time.Until(deadline))
		case isPeerUser(conn, p.daemonUID):
			return conn
		default:
			conn.Close()
		}
	}
	return nil
}

func (s *controlSocket) hasFile() bool {
	var stat unix.Stat_t
	return unix.Fstat(s.file, &stat) != nil || stat.Nlink > 0
}

func isPeerUser(conn *net.UnixConn, uid int) (isUser bool) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return false
	}
	err = raw.Control(func(fd uintptr) {
		peer, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
		isUser = err == nil && int(peer.Uid) == uid
	})
	return err == nil && isUser
}
