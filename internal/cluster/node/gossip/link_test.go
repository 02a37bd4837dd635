package gossip

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// linked returns both ends of a link from a to b, and the keyring of b.
func linked(t *testing.T) (out, in *Link, b *Keyring) {
	a, b := NewKeyring("secret", "a:1"), NewKeyring("secret", "b:1")
	accepted := make(chan *Link, 1)
	server := httptest.NewServer(b.RequireSignature(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		link, _ := b.AcceptLink(w, r)
		accepted <- link
	}), slog.New(slog.DiscardHandler)))
	t.Cleanup(server.Close)
	open := func(protocol string) (*Link, error) {
		r, _ := http.NewRequest(http.MethodGet, server.URL+"/link", nil)
		r.Header.Set("Connection", "Upgrade")
		r.Header.Set("Upgrade", protocol)
		a.Sign(r, "b:1", nil)
		resp, err := server.Client().Do(r)
		if err != nil {
			t.Fatal(err)
		}
		in = <-accepted
		return a.OpenLink(resp)
	}
	if _, err := open("supvisors-link/2"); !errors.Is(err, ErrNoLink) {
		t.Fatalf("another protocol: %v", err)
	}
	out, err := open(LinkProtocol)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		out.Close()
		in.Close()
	})
	return out, in, b
}

func TestLinkSendsDifferences(t *testing.T) {
	out, in, _ := linked(t)
	var wire bytes.Buffer
	out.out = io.MultiWriter(&wire, out.out)
	renewal := func(serial string) string { return strings.Repeat("x", 100) + serial + strings.Repeat("y", 100) }
	for _, message := range []string{"", "\x00\x00a\x00", strings.Repeat("long", 5000), renewal("17"), "short",
		renewal("18")} {
		wire.Reset()
		if err := out.Send([]byte(message)); err != nil {
			t.Fatal(err)
		}
		if got, err := in.Receive(); string(got) != message || err != nil {
			t.Fatalf("%.40q: %.40q, %v", message, got, err)
		}
	}
	if wire.Len() > 20 {
		t.Errorf("one changed byte takes %d", wire.Len())
	}
}

func TestLinkHasMessage(t *testing.T) {
	out, in, _ := linked(t)
	var wire bytes.Buffer
	out.out = &wire
	if err := out.Send([]byte("one"), []byte("two"), []byte("three")); err != nil {
		t.Fatal(err)
	}
	// The last byte arrives later than the others.
	early, late := wire.Bytes()[:wire.Len()-1], wire.Bytes()[wire.Len()-1:]
	in.in = bufio.NewReader(io.MultiReader(bytes.NewReader(early), bytes.NewReader(late)))
	for _, want := range []struct {
		message string
		hasNext bool
	}{{"one", true}, {"two", false}, {"three", false}} {
		if got, err := in.Receive(); string(got) != want.message || err != nil {
			t.Fatalf("Receive() = %q, %v, want %q", got, err, want.message)
		}
		if got := in.HasMessage(); got != want.hasNext {
			t.Errorf("HasMessage() after %q = %t, want %t", want.message, got, want.hasNext)
		}
	}
}

func TestLinkRefuses(t *testing.T) {
	for name, spoil := range map[string]func(frames [][]byte, b *Keyring) []byte{
		"a frame that was changed": func(f [][]byte, _ *Keyring) []byte {
			return bytes.Replace(f[1], []byte("two"), []byte("owt"), 1)
		},
		"a frame that is repeated": func(f [][]byte, _ *Keyring) []byte { return f[0] },
		"a frame after a gap":      func(f [][]byte, _ *Keyring) []byte { return f[2] },
		"a secret that has ended": func(f [][]byte, b *Keyring) []byte {
			b.SetSecret("another")
			return f[1]
		},
	} {
		t.Run(name, func(t *testing.T) {
			out, in, b := linked(t)
			conn := out.out
			var frames [][]byte
			for _, message := range []string{"first", "two", "last"} {
				var frame bytes.Buffer
				out.out = &frame
				out.Send([]byte(message))
				frames = append(frames, frame.Bytes())
			}
			conn.Write(frames[0])
			if got, err := in.Receive(); string(got) != "first" {
				t.Fatalf("%q, %v", got, err)
			}
			conn.Write(spoil(frames, b))
			if got, err := in.Receive(); !errors.Is(err, ErrSignature) {
				t.Errorf("%q, %v", got, err)
			}
		})
	}
}

func FuzzPatches(f *testing.F) {
	f.Add([]byte("abcdefghijkl"), []byte("aXcdeXXhijkX"))
	f.Add([]byte{5, 4, 9, 1}, []byte{0xff, 0xff, 0xff, 0xff, 0x7f})
	f.Fuzz(func(t *testing.T, a, b []byte) {
		var sender, receiver patches
		for _, message := range [][]byte{a, b, a} {
			if got, err := receiver.decode(sender.encode(message)); !bytes.Equal(got, message) || err != nil {
				t.Fatalf("%q: %q, %v", message, got, err)
			}
		}
		for _, patch := range [][]byte{a, b} {
			if got, _ := receiver.decode(patch); len(got) > maxSignedBody {
				t.Fatalf("%q makes %d bytes", patch, len(got))
			}
		}
	})
}
