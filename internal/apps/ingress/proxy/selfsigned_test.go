package proxy

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net/http"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

func TestSelfSignedCertificateServesNoApp(t *testing.T) {
	w := newWorld(t, false, Config{})
	w.n1.table.Challenges = []route.Challenge{{Name: "new.test", Token: "t", Response: "proof"}}
	w.addReplica(w.addProgram("new", "web", "new.test"), "page", nil)
	listener := tls.NewListener(w.listen(), w.n1.TLSConfig())
	server := &http.Server{Handler: w.n1.Proxy, ConnContext: ConnContext, ErrorLog: log.New(io.Discard, "", 0)}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	sessions := tls.NewLRUClientSessionCache(4)
	dial := func(name string) (*tls.Conn, error) {
		config := &tls.Config{ServerName: name, InsecureSkipVerify: true, ClientSessionCache: sessions}
		return tls.Dial("tcp", listener.Addr().String(), config)
	}
	get := func(conn *tls.Conn, path string) int {
		defer conn.Close()
		fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: new.test\r\n\r\n", path)
		return must(http.ReadResponse(bufio.NewReader(conn), nil)).StatusCode
	}
	for _, name := range []string{"", "new.test"} {
		check(t, "the health address", get(must(dial(name)), upPath), http.StatusOK)
		check(t, "the challenge", get(must(dial(name)), challengePrefix+"t"), http.StatusOK)
		check(t, "a page", get(must(dial(name)), "/"), http.StatusMisdirectedRequest)
	}
	for _, name := range []string{"other.test", "shop.test"} {
		_, err := dial(name)
		check(t, "the handshake for "+name, fmt.Sprint(err), "remote error: tls: unrecognized name")
	}

	early := must(dial("new.test"))
	w.n1.table.Certificates = []route.Certificate{{Names: []string{"new.test"}, PEM: newPEM()}}
	w.publish()
	check(t, "a page on an earlier connection", get(early, "/"), http.StatusMisdirectedRequest)
	check(t, "a page without a name", get(must(dial("")), "/"), http.StatusMisdirectedRequest)
	check(t, "hits", w.takeHits(), "")
	late := must(dial("new.test"))
	check(t, "a session was resumed", late.ConnectionState().DidResume, false)
	check(t, "a page with the certificate", get(late, "/"), http.StatusOK)
}
