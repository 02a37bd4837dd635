package proxy

import (
	"bytes"
	"crypto/tls"
	"net/http"
	"testing"
)

func TestUploadToPeerWith07(t *testing.T) {
	inBubble(t, func(w *world) {
		w.home = w.n2
		config := w.n2.HopTLSConfig()
		config.NextProtos = nil
		serve := func(rw http.ResponseWriter, r *http.Request) {
			check(w, "Expect", r.Header.Get("Expect"), "100-continue")
			check(w, waitsHeader, r.Header.Get(waitsHeader), "")
			w.n2.ServeHop(rw, r)
		}
		w.n2.peer.Address = w.serve(tls.NewListener(hopListener{Listener: w.listen()}, config), serve)
		w.addReplicaAt(w.shop, "refusing", refusing)
		w.addReplica(w.shop, "good", answerWithBody)
		body := bytes.Repeat([]byte("order"), 300_000)
		check(w, "answer", w.do(w.undeclared(body)), describeBody(-1, body))
	})
}
