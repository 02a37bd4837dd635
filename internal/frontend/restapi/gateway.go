package restapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/net/netutil"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
	"github.com/supvisors/supvisors/rest"
	"github.com/supvisors/supvisors/rpc"
)

// maxGatewayReply is the maximum size of a daemon response in bytes. With its decoded value, such a response
// uses the whole memory budget of a request.
const maxGatewayReply = 72 << 20

// gatewayOptions holds the parsed command line of the gateway.
type gatewayOptions struct {
	client  rpc.ClientConfig
	address listener.Address
	level   slog.Level
	help    bool
}

// parseGateway reads the command line; getenv is os.Getenv.
func parseGateway(args []string, getenv func(string) string) (gatewayOptions, error) {
	o := gatewayOptions{
		address: listener.Address{Host: "127.0.0.1", Port: 5000},
		client: rpc.ClientConfig{
			URL:      getenv("SUPERVISOR_SERVER_URL"),
			User:     getenv("SUPERVISOR_USERNAME"),
			Password: getenv("SUPERVISOR_PASSWORD"),
		},
	}
	// -h is short for --host here. Without a host, it asks for help as in every other command.
	if i := slices.Index(args, "-h"); i >= 0 && (i+1 == len(args) || strings.HasPrefix(args[i+1], "-")) {
		args = slices.Concat(args[:i], []string{"--help"}, args[i+1:])
	}
	given, words, err := cmdline.Parse(args, subcommand.REST.AllFlags())
	if errors.Is(err, cmdline.ErrHelp) {
		o.help = true
		return o, nil
	}
	if err != nil {
		return o, err
	}
	if len(words) > 0 {
		return o, fmt.Errorf("positional arguments are not supported: %q", words)
	}
	for _, g := range given {
		switch g.Long {
		case "supervisor_url":
			o.client.URL = g.Arg
		case "host":
			o.address.Host = g.Arg
		case "port":
			o.address.Port, err = strconv.Atoi(g.Arg)
			if err != nil || o.address.Port < 0 || o.address.Port > 65535 {
				return o, fmt.Errorf("%s: %q is not a port", g.Name, g.Arg)
			}
		case "debug":
			o.level = slog.LevelDebug
		}
	}
	if o.client.URL == "" {
		return o, errors.New("the daemon's address is missing: pass -u URL, or set SUPERVISOR_SERVER_URL")
	}
	return o, nil
}

// Main runs a REST gateway in front of another daemon until SIGTERM or SIGINT, and returns the exit status.
// appMethods declares the methods that the daemon has in addition to those of package api.
func Main(args []string, stdout, stderr io.Writer, appMethods []rpc.Method) int {
	o, err := parseGateway(args, os.Getenv)
	if err == nil && o.help {
		fmt.Fprint(stdout, subcommand.REST.Help())
		return 0
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	if err == nil {
		err = o.serve(ctx, appMethods, slog.New(slog.NewTextHandler(stderr, &slog.HandlerOptions{Level: o.level})))
	}
	if err != nil {
		fmt.Fprintln(stderr, "Error:", err)
		return 2
	}
	return 0
}

// serve accepts REST clients until ctx is done.
func (o gatewayOptions) serve(ctx context.Context, appMethods []rpc.Method, logger *slog.Logger) error {
	var table *rpc.Table
	o.client.MaxReply = maxGatewayReply
	o.client.Reserve = func(ctx context.Context, n int64) error { return table.Reserve(ctx, n) }
	// The gateway may run as root. The Via header keeps the daemon from treating the gateway's clients as root.
	o.client.Prepare = func(r *http.Request, _ []byte) error {
		r.Header.Set("Via", "1.1 supvisors-rest")
		return nil
	}
	client, err := rpc.NewClient(o.client)
	if err != nil {
		return err
	}
	table, err = api.Remote(appMethods, func(ctx context.Context, method string, args rpc.Args) (value any, err error) {
		err = client.Call(ctx, method, &value, args...)
		return value, err
	})
	if err != nil {
		return err
	}
	handler, err := rest.New(rest.Config{Table: table, Version: build.Version, Log: logger})
	if err != nil {
		return err
	}
	ln, err := o.address.Listen(ctx)
	if err != nil {
		return err
	}
	logger.Info("rest gateway is open", "address", ln.Addr())
	if !ln.Addr().(*net.TCPAddr).IP.IsLoopback() {
		logger.Warn("every client that reaches this address may do everything that the daemon does")
	}
	discard := func(context.Context, string, string, bool) {} // the gateway keeps no audit log
	callers := auth.Authenticator{
		Gate:  auth.NewGate(discard),
		Hosts: &auth.KnownHosts{Names: auth.HostNames(), Allowed: []string{o.address.Host}, Log: logger},
	}
	server := listener.NewServer(callers.Protect(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" {
			http.Redirect(w, r, "/swagger/", http.StatusFound)
			return
		}
		handler.ServeHTTP(w, r)
	}), auth.Route{API: caller.REST, AuthorizesItself: true}), logger)
	context.AfterFunc(ctx, func() {
		shutdownCtx, cancel := context.WithTimeout(context.Background(), listener.ShutdownTimeout)
		defer cancel()
		if server.Shutdown(shutdownCtx) != nil {
			server.Close() // abort requests that still wait for the daemon
		}
	})
	if err := server.Serve(netutil.LimitListener(ln, listener.MaxRESTClients)); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
