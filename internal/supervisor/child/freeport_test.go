package child

import (
	"net"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

func TestTakenPortFailsStartOnlyWithDomain(t *testing.T) {
	other, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	start := func(domains ...domain.Entry) *bench {
		b := newBench(t, func(c *Config) {
			c.Spec.StartRetries = 0
			c.Spec.Domains = domains
			c.Spec.Replica = &process.Replica{Port: other.Addr().(*net.TCPAddr).Port}
		}, "idle")
		_ = b.Start(t.Context()) // The state shows the result.
		return b
	}
	start().await(process.Running)

	b := start(domain.Entry{Name: "a.test"})
	info := b.await(process.Fatal)
	if !strings.Contains(info.SpawnErr, "already in use") || info.SpawnErrKind != process.SpawnErrPortInUse {
		t.Errorf("the start fails with %q, of the kind %q", info.SpawnErr, info.SpawnErrKind)
	}

	withSocket := *b.spec
	withSocket.Sockets = []process.Socket{{Network: "tcp", Address: other.Addr().String()}}
	if portToBeFree(&withSocket) != 0 {
		t.Error("the daemon's own socket would fail the start")
	}
}
