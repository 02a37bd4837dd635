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

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/listener"
)

// maxConnections is how many clients are served over TCP at one time. Further ones wait.
const maxConnections = 256

// nameServer is the port of [dns_server].
type nameServer struct {
	zone *zone
	log  *slog.Logger
	udp  net.PacketConn // nil if the port is not open
	tcp  net.Listener
}

// open opens the port. If that fails, the programs run all the same.
func (s *nameServer) open(b *base.Base) {
	cfg := b.Config.DNS
	s.zone = &zone{domain: cfg.Domain + ".", ttl: uint32(cfg.TTL), snapshot: b.Service.Directory.Snapshot}
	s.log = b.Log.Logger
	ctx := b.Sockets.With(context.Background())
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
		Problem:  fmt.Sprintf("[dns_server] cannot use the port %s: %v", address, cause(err)),
		Cure:     "free the port or choose another one, then restart the daemon",
	}
	s.log.Error(problem.Problem)
	b.AddProblems(func() []doctor.Problem { return []doctor.Problem{problem} })
}

// cause returns the innermost error, which has the words of the system.
func cause(err error) error {
	for {
		outer, wraps := err.(interface{ Unwrap() error })
		if !wraps {
			return err
		}
		err = outer.Unwrap()
	}
}

// serve answers until ctx ends.
func (s *nameServer) serve(ctx context.Context) {
	var work sync.WaitGroup
	for _, server := range []*dns.Server{
		{PacketConn: s.udp, UDPSize: dns.DefaultMsgSize, ReadTimeout: math.MaxInt64}, // it would wake up at each timeout
		{Listener: netutil.LimitListener(s.tcp, maxConnections)},
	} {
		server.Handler = s.zone
		server.NotifyStartedFunc = func() {
			work.Go(func() {
				<-ctx.Done()
				_ = server.Shutdown() // an error means that it has ended
			})
		}
		work.Go(func() {
			if err := server.ActivateAndServe(); err != nil {
				s.log.Error("[dns_server] does not answer any more", "error", err)
			}
		})
	}
	work.Wait()
}

// close is for a daemon that ends before it serves; the end of serve closes the port too.
func (s *nameServer) close() {
	if s.udp != nil {
		s.udp.Close()
		s.tcp.Close()
	}
}
