package static

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/staticargs"
)

const (
	readTimeout = 10 * time.Second
	idleTimeout = time.Minute
	// stallTimeout is how long a client may take no data. A response that makes progress has no time limit.
	stallTimeout = 5 * time.Minute
)

// Main runs a server until it gets a signal, and returns the exit status. args are the arguments after
// [staticargs.Command].
func Main(args []string, stdout, stderr io.Writer) int {
	o, isValid := staticargs.Parse(args)
	if !isValid {
		fmt.Fprintf(stderr, "Error: %s is not a command for users: the daemon runs it for the option static\n",
			staticargs.Command)
		return 2
	}
	// The name would be "exe". Only ps shows it, so an error does no harm.
	_ = os.WriteFile("/proc/self/comm", []byte("static"), 0)
	// The option stopsignal may name any of these signals.
	ctx, stop := signal.NotifyContext(context.Background(),
		syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2)
	defer stop()
	if err := run(ctx, o, stdout, stderr); err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	return 0
}

// run checks the site before it opens the port, so that a replica without its files never becomes ready.
func run(ctx context.Context, o staticargs.Options, stdout, stderr io.Writer) error {
	h, err := newHandler(o, log.New(stderr, "", 0))
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", o.Address)
	if err != nil {
		return fmt.Errorf("static: %w: set another port", err)
	}
	fmt.Fprintf(stdout, "serving %s on %s\n", o.Folder, listener.Addr())
	return serve(ctx, listener, h)
}

// serve returns when ctx is done and the open requests have ended. The option stopwaitsecs limits that wait.
func serve(ctx context.Context, listener net.Listener, h *handler) error {
	server := &http.Server{
		Handler:      h,
		ReadTimeout:  readTimeout,
		WriteTimeout: stallTimeout,
		IdleTimeout:  idleTimeout,
		ErrorLog:     h.log,
	}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	select {
	case err := <-failed:
		return fmt.Errorf("static: %w", err)
	case <-ctx.Done():
		return server.Shutdown(context.WithoutCancel(ctx))
	}
}
