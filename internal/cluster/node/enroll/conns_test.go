package enroll

import (
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
)

// connect opens a tracked connection between two hosts, and returns its ends.
func connect(t *testing.T, from, to *host) (client, server net.Conn) {
	t.Helper()
	options := &listener.TLSOptions{TLS: to.Node.Server(), Peers: to.Conns}
	port := listener.NewSplit(listen(t), options, time.Minute, slog.New(slog.DiscardHandler))
	t.Cleanup(func() { port.Close() })
	dial := from.Conns.Dialer(new(net.Dialer).DialContext, from.Node.Client(), time.Minute)
	client, err := dial(t.Context(), "tcp", port.Addr().String())
	mustSucceed(t, err)
	server, err = port.HTTP.Accept()
	mustSucceed(t, err)
	for _, c := range []net.Conn{client, server} {
		mustSucceed(t, c.SetDeadline(time.Now().Add(time.Minute)))
		t.Cleanup(func() { c.Close() })
	}
	return client, server
}

func TestExcludedNodeIsDisconnected(t *testing.T) {
	exclusions := map[string]func(t *testing.T, one, three *host){
		"revoked": func(t *testing.T, one, _ *host) {
			mustSucceed(t, one.Revoke(t.Context(), "three", map[string]bool{"two:1": true}))
		},
		"left out of a rotation": func(t *testing.T, one, three *host) {
			three.ln.Close()
			one.rotate(true, []*host{one})
		},
	}
	for name, exclude := range exclusions {
		t.Run(name, func(t *testing.T) {
			hosts := threeMembers(t)
			one, two, three := hosts[0], hosts[1], hosts[2]
			fromExcluded, _ := connect(t, three, two)
			_, toExcluded := connect(t, two, three)
			client, server := connect(t, one, two)
			exclude(t, one, three)
			for direction, c := range map[string]net.Conn{"from": fromExcluded, "to": toExcluded} {
				if _, err := io.ReadAll(c); errors.Is(err, os.ErrDeadlineExceeded) {
					t.Errorf("the connection %s the excluded node stays open", direction)
				}
			}
			_, err := client.Write([]byte{1})
			mustSucceed(t, err)
			_, err = server.Read(make([]byte, 1))
			mustSucceed(t, err)
		})
	}
}
