package ctl

import (
	"context"
	"net"
	"net/http"
	"time"

	"github.com/supvisors/supvisors/internal/ctl/webproxy"
)

// serveDashboard implements the command dashboard, which runs until Ctrl-C or a sign-out.
func serveDashboard(ctx context.Context, c *control, in *invocation) error {
	if c.cluster() == nil {
		c.failOnStderr(exitInvalidArgs, "dashboard: this command needs a context: run supervisorctl login, or use --context")
		return nil
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	proxy := webproxy.New(listener.Addr().String(), c.cluster(), cancel)
	server := &http.Server{Handler: proxy, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	c.notef("Open this address in your browser. It works once. Ctrl-C ends the dashboard.")
	c.printf("%s", proxy.EntryURL())
	err = server.Serve(listener)
	if ctx.Err() != nil {
		return nil
	}
	return err
}
