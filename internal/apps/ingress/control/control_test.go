package control

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"
	"unicode"
)

func newPair(t *testing.T) (daemon, ingress *net.UnixConn) {
	daemon, file, err := Pair()
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	conn, err := net.FileConn(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, end := range []net.Conn{daemon, conn} {
		end.SetDeadline(time.Now().Add(time.Minute))
		t.Cleanup(func() { end.Close() })
	}
	return daemon, conn.(*net.UnixConn)
}

func frame(body string) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
}

func TestClientDropsAnIngressThatBreaksTheProtocol(t *testing.T) {
	manyValues := `{"id":1,"counts":{"programs":[` + strings.Repeat("{},", 200_000) + `{}]}}`
	for _, c := range []struct {
		name, reason string
		sent         []byte
	}{
		{name: "length", sent: []byte{0xff, 0xff, 0xff, 0xff}, reason: "too large"},
		{name: "values", sent: frame(manyValues), reason: "too large"},
		{name: "syntax", sent: frame("}"), reason: "invalid character"},
		{name: "unsolicited", sent: frame(`{"id":7}`), reason: "has no request"},
	} {
		t.Run(c.name, func(t *testing.T) {
			daemon, ingress := newPair(t)
			client := NewClient(daemon)
			go ingress.Write(c.sent)
			<-client.Done()
			_, err := client.Call(t.Context(), Request{Op: Report})
			if err == nil || !strings.Contains(err.Error(), c.reason) {
				t.Errorf("got %v, want %q", err, c.reason)
			}
		})
	}
}

func TestClientClosesUnwantedSockets(t *testing.T) {
	daemon, ingress := newPair(t)
	observer, passed := newPair(t)
	go Serve(ingress, func(context.Context, Request, []Socket) (Response, []Socket, error) {
		var sockets []Socket
		for range 20 {
			socket, _ := Duplicate(passed)
			sockets = append(sockets, socket)
		}
		return Response{Schemes: []Scheme{HTTP, HTTP}}, sockets, nil
	})
	client := NewClient(daemon)
	if _, err := client.Call(t.Context(), Request{Op: Report}); err != nil {
		t.Fatal(err)
	}
	if ports, err := client.GetPorts(t.Context()); err == nil {
		t.Errorf("got %v for a scheme that occurs twice", ports)
	}
	passed.Close()
	if _, err := observer.Read(make([]byte, 1)); err != io.EOF {
		t.Errorf("a descriptor is still open: %v", err)
	}
}

func TestCancelEndsOnlyItsRequest(t *testing.T) {
	daemon, ingress := newPair(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancelled := make(chan struct{})
	go Serve(ingress, func(ctx context.Context, req Request, _ []Socket) (Response, []Socket, error) {
		if req.Op == Drain {
			cancel()
			<-ctx.Done()
			close(cancelled)
		}
		return Response{}, nil, errors.New("first\nsecond")
	})
	client := NewClient(daemon)
	if _, err := client.Call(ctx, Request{Op: Drain}); !errors.Is(err, context.Canceled) {
		t.Errorf("the cancelled call returned %v", err)
	}
	<-cancelled
	if _, err := client.Call(t.Context(), Request{Op: Report}); err == nil || err.Error() != "first second" {
		t.Errorf("the next call returned %v, want the handler's error in one line", err)
	}
}

func FuzzDecodeFrame(f *testing.F) {
	f.Add(frame(`{"id":1,"error":"a\n\u001b[2J","counts":{"programs":[{"app":"shop"}]},"log":"e30K"}`))
	f.Add(frame(`{"op":"start","settings":{"trusted_proxies":["10.0.0.0/8"]},"table":{"programs":[{}]}}`))
	f.Add(frame(`{"error":"` + strings.Repeat("€", 400) + `"}`))
	f.Add([]byte{0, 0, 1})
	f.Fuzz(func(t *testing.T, data []byte) {
		limit := sizeLimit{bytes: 1 << 16, values: 20}
		_ = decodeFrame(bytes.NewReader(data), limit, new(Request))
		var response Response
		if decodeFrame(bytes.NewReader(data), limit, &response) != nil {
			return
		}
		if n := len(response.Counts.Programs); n > limit.values+1 {
			t.Errorf("decoded %d programs", n)
		}
		if text := CleanText(response.Error); len(text) > MaxText || strings.ContainsFunc(text, unicode.IsControl) {
			t.Errorf("the clean text is %q", text)
		}
	})
}
