package deploy

import (
	"cmp"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

// pipeResponse gives a ResponseController the deadlines of a connection.
type pipeResponse struct {
	http.ResponseWriter
	conn net.Conn
}

func (p pipeResponse) SetReadDeadline(t time.Time) error { return p.conn.SetReadDeadline(t) }

func TestSlowUploadEnds(t *testing.T) {
	for _, tt := range []struct {
		name  string
		piece int
		pause time.Duration
		want  error
		// yield is the number of bytes that are rebuilt from each piece.
		yield byteCounter
	}{
		{name: "a byte now and then", piece: 1, pause: stallTimeout - time.Second, want: errUploadTooSlow},
		{name: "silence", piece: minUploadProgress, pause: stallTimeout + time.Second, want: errUploadTooSlow},
		{name: "delta of unchanged files", piece: 1, pause: time.Second, yield: 4 << 10},
		{name: "slow delta", piece: 1, pause: time.Second, yield: 1 << 10, want: errUploadTooSlow},
		{name: "slow but steady", piece: 4 << 10, pause: time.Second},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				client, server := net.Pipe()
				sent := make(chan struct{})
				go func() {
					defer close(sent)
					defer client.Close()
					for range 100 {
						client.Write(make([]byte, tt.piece))
						time.Sleep(tt.pause)
					}
				}()
				body := &uploadBody{w: pipeResponse{conn: server}, r: httptest.NewRequest(http.MethodPut, "/", server)}
				var err error
				for err == nil {
					_, err = body.Read(make([]byte, tt.piece))
					body.rebuilt += tt.yield
				}
				if !errors.Is(err, cmp.Or(tt.want, io.EOF)) {
					t.Errorf("got %v, want %v", err, tt.want)
				}
				server.Close()
				<-sent
			})
		})
	}
}

func TestWriteJSONEscapesControls(t *testing.T) {
	w := httptest.NewRecorder()
	writeJSON(w, "\x1b\x7f\u009bä")
	if got, want := w.Body.String(), `"\u001b\u007f\u009bä"`+"\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
