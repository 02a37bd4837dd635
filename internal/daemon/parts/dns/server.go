package dns

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"net"
	"sync"

	"github.com/miekg/dns"
	"golang.org/x/net/netutil"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/api/doctor"
)

// maxConnections is how many TCP clients the DNS server serves at the same time. Further clients wait.
const maxConnections = 256

// nameServer is the DNS server that the [dns_server] section configures.
type nameServer struct {
	zone *zone
	log  *slog.Logger
	udp  net.PacketConn // udp is nil if the port is not open.
	tcp  net.Listener
}

// open opens the UDP and TCP ports. A failure is logged and reported by the doctor command, but does not stop
// the daemon.
func (s *nameServer) open(deps *Deps) {
	cfg := deps.Config.DNS
	s.zone = &zone{domain: cfg.Domain + ".", ttl: uint32(cfg.TTL), snapshot: deps.Directory.Snapshot}
	s.log = deps.Log.Logger
	ctx := deps.Sockets.With(context.Background())
	address := listener.Address{Host: cfg.Host, Port: cfg.Port}
	tcp, err := address.Listen(ctx)
	if err == nil {
		s.udp, err = address.ListenPacket(ctx)
		if err == nil {
			s.tcp = tcp
			return
		}
		tcp.Close()
	}
	problem := doctor.Problem{
		Severity: doctor.Error,
		Check:    doctor.Services,
		Problem:  fmt.Sprintf("[dns_server] cannot use the port %s: %v", address, rootCause(err)),
		Hint:     "free the port or choose another one, then restart the daemon",
		Impact:   "this node serves no DNS queries",
		Instance: "dns",
	}
	s.log.Error(problem.Problem)
	deps.AddProblems(func() []doctor.Problem { return []doctor.Problem{problem} })
}

// rootCause returns the innermost wrapped error, which has the operating system's message.
func rootCause(err error) error {
	for {
		outer, wraps := err.(interface{ Unwrap() error })
		if !wraps {
			return err
		}
		err = outer.Unwrap()
	}
}

// serve answers DNS queries until ctx ends.
func (s *nameServer) serve(ctx context.Context) {
	var work sync.WaitGroup
	for _, server := range []*dns.Server{
		// The read timeout is effectively infinite, so that an idle server does not wake up periodically.
		{PacketConn: s.udp, UDPSize: dns.DefaultMsgSize, ReadTimeout: math.MaxInt64},
		{Listener: netutil.LimitListener(s.tcp, listener.DescriptorShare(16, maxConnections))},
	} {
		server.Handler = s.zone
		server.NotifyStartedFunc = func() {
			work.Go(func() {
				<-ctx.Done()
				_ = server.Shutdown() // An error means that the server has already stopped.
			})
		}
		work.Go(func() {
			if err := server.ActivateAndServe(); err != nil {
				s.log.Error("[dns_server] does not respond any more", "error", err)
			}
		})
	}
	work.Wait()
}

// close closes the ports in case the daemon exits before serve has run. Otherwise serve has already closed
// them.
func (s *nameServer) close() {
	if s.udp != nil {
		s.udp.Close()
		s.tcp.Close()
	}
}
