package gossip

import (
	"bufio"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"
)

const (
	// LinkProtocol is that to which a request for a link upgrades its connection.
	LinkProtocol = "supvisors-link/1"
	tagSize      = 12
)

// ErrNoLink tells that a peer has answered, but takes no link at that path.
var ErrNoLink = errors.New("the node takes no link")

// Link carries messages from one node to another, at some 30 bytes for one that is like an earlier one. It begins as a signed request. A frame is its length, a
// patch, and a tag by a key of that request alone. So no frame can be changed, left out or repeated. One goroutine may use a Link.
type Link struct {
	trust   *Trust
	secret  keys
	mac     hash.Hash
	count   uint64 // of the frames so far
	patches patches
	in      *bufio.Reader // of the receiver
	out     io.Writer     // of the sender
	io.Closer
}

// newLink derives the key from the nonce of the sender and the time of the receiver, which the answer has signed.
func (t *Trust) newLink(request, answer http.Header, conn io.Closer) (*Link, error) {
	to, nonce, stamp := request.Get(headerTo), request.Get(headerNonce), answer.Get(headerTime)
	k := t.answeredWith(request, answer)
	if k == nil {
		conn.Close()
		return nil, ErrSignature
	}
	return &Link{trust: t, secret: *k, mac: hmac.New(sha256.New, []byte(k.mac("link", to, nonce, stamp))), Closer: conn}, nil
}

// OpenLink makes the sending end of the answer to a signed request for an upgrade. The link closes itself when the peer does.
func (t *Trust) OpenLink(resp *http.Response) (*Link, error) {
	conn, upgraded := resp.Body.(io.ReadWriteCloser)
	if !upgraded {
		resp.Body.Close()
		return nil, fmt.Errorf("%w: it answered %s", ErrNoLink, resp.Status)
	}
	l, err := t.newLink(resp.Request.Header, resp.Header, conn)
	if err != nil {
		return nil, err
	}
	l.out = conn
	go func() {
		_, _ = conn.Read(make([]byte, 1)) // the peer sends nothing
		conn.Close()
	}()
	return l, nil
}

// AcceptLink makes the receiving end of a request that [Trust.Verified] has let through.
func (t *Trust) AcceptLink(w http.ResponseWriter, r *http.Request) (*Link, error) {
	if r.Header.Get("Upgrade") != LinkProtocol {
		http.Error(w, "ask for an upgrade to "+LinkProtocol, http.StatusUpgradeRequired)
		return nil, ErrNoLink
	}
	answer := w.Header()
	answer.Set("Connection", "Upgrade")
	answer.Set("Upgrade", LinkProtocol)
	w.WriteHeader(http.StatusSwitchingProtocols)
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return nil, err
	}
	l, err := t.newLink(r.Header, answer, conn)
	if err == nil {
		l.in = buffered.Reader
	}
	return l, err
}

// Send writes messages of up to 4 MiB each. After an error the link is of no more use.
func (l *Link) Send(messages ...[]byte) error {
	var frames []byte
	for _, m := range messages {
		patch := l.patches.encode(m)
		frames = append(append(binary.AppendUvarint(frames, uint64(len(patch))), patch...), l.tag(patch)...)
	}
	_, err := l.out.Write(frames)
	return err
}

// Receive waits for the next message. It fails once the secret of the link is none of the cluster any more.
func (l *Link) Receive() ([]byte, error) {
	size, err := binary.ReadUvarint(l.in)
	if err != nil {
		return nil, err
	}
	if size > maxPatch {
		return nil, errPatch
	}
	frame := make([]byte, size+tagSize)
	if _, err := io.ReadFull(l.in, frame); err != nil {
		return nil, err
	}
	if !hmac.Equal(frame[size:], l.tag(frame[:size])) || l.trust.find(func(k *keys) bool { return *k == l.secret }) == nil {
		return nil, ErrSignature
	}
	return l.patches.decode(frame[:size])
}

func (l *Link) tag(patch []byte) []byte {
	l.count++
	l.mac.Reset()
	l.mac.Write(binary.BigEndian.AppendUint64(nil, l.count))
	l.mac.Write(patch)
	return l.mac.Sum(nil)[:tagSize]
}
