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
	// LinkProtocol is the value of the HTTP Upgrade header that requests a [Link].
	LinkProtocol = "supvisors-link/1"
	tagSize      = 12
)

// ErrNoLink means that the peer responded, but does not accept a link at the requested path.
var ErrNoLink = errors.New("the node does not accept a link (a persistent connection for messages between nodes)")

// Link is a one-way message channel between two nodes. A message that resembles an earlier message takes about
// 30 bytes.
//
// A link starts as a signed HTTP upgrade request. Each frame consists of a length, a patch and an
// authentication tag. The key of the tag is unique to the request, so frames cannot be modified, dropped or
// replayed unnoticed. A Link is not safe for concurrent use.
type Link struct {
	keyring *Keyring
	secret  keys
	mac     hash.Hash
	// frameCount is the number of frames so far. It is part of each tag.
	frameCount uint64
	patches    patches
	in         *bufio.Reader // in is set only on the receiving end.
	out        io.Writer     // out is set only on the sending end.
	io.Closer
}

// newLink derives the key of a link from the sender's nonce and the receiver's timestamp. The signature of the
// response covers both.
func (t *Keyring) newLink(request, response http.Header, conn io.Closer) (*Link, error) {
	to := request.Get(headerTo)
	nonce := request.Get(headerNonce)
	stamp := response.Get(headerTime)
	k := t.responseKeys(request, response)
	if k == nil {
		conn.Close()
		return nil, ErrSignature
	}
	return &Link{
		keyring: t,
		secret:  *k,
		mac:     hmac.New(sha256.New, []byte(k.mac("link", to, nonce, stamp))),
		Closer:  conn,
	}, nil
}

// OpenLink returns the sending end of a link, given the response to a signed upgrade request. The link closes
// itself when the peer closes the connection.
func (t *Keyring) OpenLink(resp *http.Response) (*Link, error) {
	conn, upgraded := resp.Body.(io.ReadWriteCloser)
	if !upgraded {
		resp.Body.Close()
		return nil, fmt.Errorf("%w: it responded with %s", ErrNoLink, resp.Status)
	}
	l, err := t.newLink(resp.Request.Header, resp.Header, conn)
	if err != nil {
		return nil, err
	}
	l.out = conn
	go func() {
		// The peer never sends data, so Read returns only when the connection ends.
		_, _ = conn.Read(make([]byte, 1))
		conn.Close()
	}()
	return l, nil
}

// AcceptLink returns the receiving end of a link for a request that has passed [Keyring.RequireSignature].
func (t *Keyring) AcceptLink(w http.ResponseWriter, r *http.Request) (*Link, error) {
	if r.Header.Get("Upgrade") != LinkProtocol {
		http.Error(w, "ask for an upgrade to "+LinkProtocol, http.StatusUpgradeRequired)
		return nil, ErrNoLink
	}
	response := w.Header()
	response.Set("Connection", "Upgrade")
	response.Set("Upgrade", LinkProtocol)
	w.WriteHeader(http.StatusSwitchingProtocols)
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return nil, err
	}
	l, err := t.newLink(r.Header, response, conn)
	if err == nil {
		l.in = buffered.Reader
	}
	return l, err
}

// Send writes messages of up to 4 MiB each. After an error, the link is unusable.
func (l *Link) Send(messages ...[]byte) error {
	var frames []byte
	for _, m := range messages {
		patch := l.patches.encode(m)
		frames = binary.AppendUvarint(frames, uint64(len(patch)))
		frames = append(frames, patch...)
		frames = append(frames, l.tag(patch)...)
	}
	_, err := l.out.Write(frames)
	return err
}

// Receive waits for the next message. It fails once the secret that the link was opened with has been removed
// from the keyring.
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
	isLinkSecret := func(k *keys) bool { return *k == l.secret }
	if !hmac.Equal(frame[size:], l.tag(frame[:size])) || l.keyring.findKeys(isLinkSecret) == nil {
		return nil, ErrSignature
	}
	return l.patches.decode(frame[:size])
}

// HasMessage reports whether the next message has already been read from the connection, so that Receive will not block.
func (l *Link) HasMessage() bool {
	buffered, _ := l.in.Peek(l.in.Buffered()) // Peeking at buffered bytes cannot fail.
	size, n := binary.Uvarint(buffered)
	return n > 0 && size <= maxPatch && n+int(size)+tagSize <= len(buffered)
}

func (l *Link) tag(patch []byte) []byte {
	l.frameCount++
	l.mac.Reset()
	l.mac.Write(binary.BigEndian.AppendUint64(nil, l.frameCount))
	l.mac.Write(patch)
	return l.mac.Sum(nil)[:tagSize]
}
