package proxy

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

func newPEM() string {
	_, key := newKey()
	chain := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: must(newIdentity(key)).Certificate[0]})
	private := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(key))})
	return string(chain) + string(private)
}

func TestHTTPS(t *testing.T) {
	withSockets(t, func(w *world) {
		w.n1.address = w.serve(tls.NewListener(w.listen(), w.n1.TLSConfig()), w.n1.ServeHTTP)
		w.n1.table.Certificates = []route.Certificate{{Names: []string{"shop.test"}, PEM: newPEM()}}
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
			w.site(rw, r)
			fmt.Fprint(rw, " ", r.Header.Get(forwardedProto))
		})
		w.client.ForceAttemptHTTP2, w.client.TLSClientConfig = true, &tls.Config{InsecureSkipVerify: true}
		post := func(target string, size int64) (*http.Response, error) {
			r := w.upload(target, size)
			r.URL.Scheme = "https"
			return w.client.RoundTrip(r)
		}
		for _, size := range []int64{0, 1, 3 << 20} {
			response := must(post("SHOP.test", size))
			check(w, "protocol", response.Proto, "HTTP/2.0")
			check(w, "answer", summarize(response, nil), fmt.Sprint(size, " bytes https"))
		}
		check(w, "space in the target", summarize(post("shop.test/?a b", 1)), "400")
		check(w, "unknown name", summarize(post("other.test", 1)), "remote error: tls: unrecognized name")
	})
}

func TestBadCredentialsDoNotAffectOthers(t *testing.T) {
	p := New(Config{})
	err := p.SetTable(route.Table{Key: []byte("short"), Certificates: []route.Certificate{
		{Names: []string{"bad.test"}, PEM: "x"}, {Names: []string{"good.test"}, PEM: newPEM()},
	}})
	check(t, "there is an error", err != nil, true)
	certificate := must(p.TLSConfig().GetCertificate(&tls.ClientHelloInfo{ServerName: "good.test"}))
	check(t, "the good certificate is served", certificate != nil, true)
}

func TestHopNeedsPublishedKeys(t *testing.T) {
	for name, change := range map[string]func(*world){
		"unknown client": func(w *world) { w.publishAt(w.n2) },
		"wrong server": func(w *world) {
			_, w.n2.table.Key = newKey()
			w.publish()
		},
		"no key": func(w *world) {
			w.n1.table.Key = nil
			w.publish()
		},
		"removed after the handshake": func(w *world) {
			w.getMany(2)
			w.takeHits()
			w.publishAt(w.n2)
		},
	} {
		for _, size := range []int64{1, maxBufferedBody, maxBufferedBody + 1} {
			t.Run(fmt.Sprint(name, "/", size), func(t *testing.T) {
				w := newWorld(t, false, Config{})
				w.home = w.n2
				w.addReplica(w.shop, "far", nil)
				w.home = w.n1
				w.addReplica(w.shop, "near", w.site)
				change(w)
				check(t, "answer", w.do(w.upload("shop.test", size)), fmt.Sprint(size, " bytes"))
				check(t, "hits", w.takeHits(), "near")
			})
		}
	}
}
