package listener

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
)

// A port with TLS routes HTTP and gossip by the ALPN protocol, and rejects gossip without TLS.
func TestSecureSplit(t *testing.T) {
	a := newAuthority(t)
	a.issue("node", &x509.Certificate{})
	cert, err := tls.LoadX509KeyPair(a.path("node.crt"), a.path("node.key"))
	if err != nil {
		t.Fatal(err)
	}
	ln, err := Address{Host: "127.0.0.1"}.Listen(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	refuse := errors.New("no peer")
	peer := func(c tls.ConnectionState) error {
		if c.ServerName == "friend" {
			return nil
		}
		return refuse
	}
	s := NewSplit(ln, &TLSOptions{TLS: &tls.Config{
		Certificates: []tls.Certificate{cert},
		NextProtos:   []string{"h2", "http/1.1", "s", "p"},
	},
		Streams: "s", Packets: "p", VerifyPeer: peer}, FirstByteTimeout, discard())
	srv := NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.TLS != nil {
			io.WriteString(w, r.TLS.NegotiatedProtocol)
		} else {
			io.WriteString(w, "plain")
		}
	}), discard())
	go srv.Serve(WithHost(s.HTTP))
	t.Cleanup(func() {
		srv.Close()
		s.Close()
	})
	addr := s.Addr().String()
	if got := get(t, addr); got != "plain" {
		t.Errorf("plain HTTP: %q", got)
	}
	client := http.Client{Transport: &http.Transport{
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
		ForceAttemptHTTP2: true,
	}}
	defer client.CloseIdleConnections()
	resp, err := client.Get("https://" + addr)
	if err != nil {
		t.Fatal(err)
	}
	body, err := io.ReadAll(resp.Body)
	resp.Body.Close()
	if err != nil || string(body) != "h2" {
		t.Errorf("HTTP over TLS: %q, %v", body, err)
	}
	for protocol, outlet := range map[string]*Outlet{"s": s.Streams, "p": s.Packets} {
		c, err := tls.Dial("tcp", addr, &tls.Config{
			InsecureSkipVerify: true,
			ServerName:         "friend",
			NextProtos:         []string{protocol},
		})
		if err != nil {
			t.Fatal(err)
		}
		in, err := outlet.Accept()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Write([]byte("x")); err != nil {
			t.Error(err)
		}
		if _, err := io.ReadFull(in, make([]byte, 1)); err != nil {
			t.Error(err)
		}
		c.Close()
		in.Close()
	}
	stranger, err := tls.Dial("tcp", addr, &tls.Config{
		InsecureSkipVerify: true,
		ServerName:         "stranger",
		NextProtos:         []string{"s"},
	})
	if err != nil {
		t.Fatal(err)
	}
	ended(t, "a stranger", stranger)
	outside := dial(t, addr)
	if _, err := outside.Write([]byte{StreamByte}); err != nil {
		t.Fatal(err)
	}
	ended(t, "gossip outside of TLS", outside)
}

func ended(t *testing.T, who string, c net.Conn) {
	t.Helper()
	defer c.Close()
	if _, err := c.Read(make([]byte, 1)); err == nil {
		t.Errorf("%s is answered", who)
	}
}
