package server

import (
	"bytes"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/apps/ingress/proxy"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/process/domain"
)

func TestRetirementHasDeadlines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(control.Settings{}, defaultLimits())
		err := s.setTable(&route.Table{Programs: []route.Program{
			{App: "shop", Name: "web", RequestTimeout: 30 * time.Second, Entries: []domain.Entry{{Name: "x"}}},
		}})
		if err != nil {
			t.Fatal(err)
		}
		send := func(text string) net.Conn {
			client, server := net.Pipe()
			s.clients.serveConn(server, nil)
			io.WriteString(client, text)
			return client
		}
		idle, stalled := send(get("/.well-known/supvisors/up", "")), send(post("/"))
		expectResult(t, "the health check", idle, "200")
		s.retire(true)
		retired := time.Now()
		expectClosedAfter(t, idle, 5*time.Second)
		expectClosedAfter(t, stalled, 30*time.Second-time.Since(retired))
		<-s.finished
	})
}

func TestShutdownAnswersOnConnectionsThatPeersKeep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(control.Settings{}, defaultLimits())
		if err := s.setTable(&route.Table{Programs: []route.Program{{RequestTimeout: time.Minute}}}); err != nil {
			t.Fatal(err)
		}
		connect := func() net.Conn {
			peer, server := net.Pipe()
			s.hops.serveConn(server, nil)
			return peer
		}
		kept, hung := connect(), connect()
		defer hung.Close()
		s.retire(false)
		retired := time.Now()
		time.Sleep(time.Second)
		io.WriteString(kept, get("/", ""))
		expectResult(t, "a hop without a key", kept, "503")
		<-s.finished
		if took := time.Since(retired); took > control.IdleGrace+2*time.Second {
			t.Errorf("a peer that hangs has delayed the end by %v", took)
		}
	})
}

func TestAccessLogDropsWhatTheDaemonDoesNotFetch(t *testing.T) {
	const requests = 2000
	log := newAccessLog()
	long := proxy.Access{Path: strings.Repeat("x", 60_000)}
	for range requests {
		log.add(long)
	}
	lines, dropped := log.take(t.Context(), nil)
	kept := bytes.Count(lines, []byte("\n"))
	if len(lines) > maxLogBuffer || kept < 900 || kept+dropped != requests {
		t.Errorf("kept %d lines in %d bytes, and dropped %d", kept, len(lines), dropped)
	}
}
