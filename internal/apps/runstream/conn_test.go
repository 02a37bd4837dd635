package runstream

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/coder/websocket"
)

func TestRepeatedFrameIsRefused(t *testing.T) {
	block, err := aes.NewCipher(make([]byte, 32))
	if err != nil {
		t.Fatal(err)
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		socket, err := websocket.Accept(w, r, nil)
		if err != nil {
			return
		}
		defer socket.CloseNow()
		// The client sees any failure of these calls.
		kind, message, _ := socket.Read(context.Background())
		for range 2 {
			_ = socket.Write(context.Background(), kind, message)
		}
	}))
	defer server.Close()
	socket, _, err := websocket.Dial(t.Context(), server.URL, nil)
	if err != nil {
		t.Fatal(err)
	}
	conn := NewConn(socket, Ciphers{Send: aead, Receive: aead})
	defer conn.Close()
	conn.Send(Frame{Kind: Input, Data: []byte("once")})
	frame, err := conn.Receive(t.Context())
	if err != nil || string(frame.Data) != "once" {
		t.Fatalf("first frame: %q, %v", frame.Data, err)
	}
	frame, err = conn.Receive(t.Context())
	if err == nil {
		t.Errorf("the repeated frame %q was accepted", frame.Data)
	}
}
