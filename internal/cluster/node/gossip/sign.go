package gossip

import (
	"bytes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/supvisors/supvisors/internal/access/listener/loglimit"
)

// These are the HTTP headers of a signed request. The response carries its own time and signature.
const (
	headerFrom      = "X-Supvisors-From"      // The identifier of the sender.
	headerTo        = "X-Supvisors-To"        // The identifier of the recipient.
	headerTime      = "X-Supvisors-Time"      // The time in Unix milliseconds.
	headerNonce     = "X-Supvisors-Nonce"     // A random value that is never used twice.
	headerSignature = "X-Supvisors-Signature" // The HMAC-SHA256 in hexadecimal.
)

const (
	// replayWindow is how far the timestamp of a request may differ from the receiver's clock, in either
	// direction. It determines how long nonces must be remembered.
	replayWindow = 30 * time.Second
	// maxNonces is the maximum number of nonces remembered per window. Only senders that know the secret can
	// reach it.
	maxNonces = 1 << 16
	// maxSignedBody bounds the body of a signed request, in bytes.
	maxSignedBody = 4 << 20
)

// These errors explain why a request failed verification. Nodes of different releases compare the texts of
// ErrSignature, ErrClock and ErrWrongRecipient when they join, so those texts must not change.
var (
	ErrUnsigned       = errors.New("the request is not signed")
	ErrSignature      = errors.New("the signature is wrong")
	ErrClock          = errors.New("the time of the request is too far off")
	ErrReplay         = errors.New("the request was seen before, and is refused as a replay")
	ErrWrongRecipient = errors.New("the request is for another node")
	ErrCert           = errors.New("the request comes without a certificate")
)

// Keyring holds the shared secrets that encrypt a cluster's gossip and sign the requests between its nodes. It
// is safe for concurrent use.
//
// A signature covers the method, path, query, body, sender, recipient, time and nonce, so a request cannot be
// modified, replayed or redirected to another node. An empty secret is valid, but offers no protection.
type Keyring struct {
	// RequireCert requires signed requests to arrive over TLS with a verified certificate. Set it before first
	// use.
	RequireCert bool
	// CheckCertificate returns an error if the certificate of a request does not belong to the named sender. If
	// it is nil, no such check is made. Set it before first use.
	CheckCertificate func(r *http.Request, from string) error

	self string
	// keys holds the keys of all secrets. The first entry signs, and the others are only accepted.
	keys atomic.Pointer[[]keys]

	ringMu sync.Mutex
	// ring is the memberlist keyring of the most recently started Membership.
	ring *memberlist.Keyring

	warned   onceSet
	warnings loglimit.Limiter
	requests activeRequests

	mu sync.Mutex
	// skews holds each peer's clock minus the local clock, if the difference is at least half of replayWindow.
	skews  map[string]time.Duration
	nonces nonceCache
}

// keys holds the keys derived from one secret: one encrypts gossip, one signs requests, and one seals values in the log.
type keys struct {
	gossip, sign [sha256.Size]byte
	sealer       cipher.AEAD
	// hasSecret is false if the secret is empty, so that any host can derive the keys.
	hasSecret bool
}

// NewKeyring returns a Keyring with one secret. The argument self is the identifier of this node.
func NewKeyring(secret, self string) *Keyring {
	t := &Keyring{
		self:   self,
		skews:  map[string]time.Duration{},
		nonces: nonceCache{limit: maxNonces, window: 2 * replayWindow},
	}
	t.SetSecret(secret)
	return t
}

// SetSecret replaces the secret for requests and gossip connections that start afterwards. A running
// [Membership] would keep encrypting with the old secret, so the caller must replace it too.
func (t *Keyring) SetSecret(secret string) { t.keys.Store(&[]keys{keysOf(secret)}) }

func keysOf(secret string) keys {
	return keys{
		gossip:    sha256.Sum256([]byte("supvisors gossip\x00" + secret)),
		sign:      sha256.Sum256([]byte("supvisors request\x00" + secret)),
		sealer:    newSealer(secret),
		hasSecret: secret != "",
	}
}

// Sign signs a request from this node to the node named to. The body must be the request's body, or nil if it
// has none.
func (t *Keyring) Sign(r *http.Request, to string, body []byte) {
	t.mu.Lock()
	now := time.Now().Add(t.skews[to])
	t.mu.Unlock()
	r.Header.Set(headerFrom, t.self)
	r.Header.Set(headerTo, to)
	r.Header.Set(headerTime, strconv.FormatInt(now.UnixMilli(), 10))
	r.Header.Set(headerNonce, rand.Text())
	r.Header.Set(headerSignature, t.primaryKeys().requestSignature(r, body))
}

// Signed reports whether a request claims to come from another node.
func Signed(r *http.Request) bool { return r.Header.Get(headerSignature) != "" }

// Verify checks the signature of a request and returns the identifier of the sender. It reads up to 4 MiB of
// the body, which stays readable. The response must be written to w, because Verify sets the headers that prove
// that this node also knows the secret.
func (t *Keyring) Verify(w http.ResponseWriter, r *http.Request) (from string, err error) {
	if !Signed(r) {
		return "", ErrUnsigned
	}
	if t.RequireCert && (r.TLS == nil || len(r.TLS.VerifiedChains) == 0) {
		return "", ErrCert
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxSignedBody))
	if err != nil {
		return "", fmt.Errorf("read signed request: %w", err)
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	key := t.findKeys(func(k *keys) bool {
		return hmac.Equal([]byte(k.requestSignature(r, body)), []byte(r.Header.Get(headerSignature)))
	})
	if key == nil {
		return "", ErrSignature
	}
	if r.Header.Get(headerTo) != t.self {
		return "", ErrWrongRecipient
	}
	now := time.Now()
	nonce := r.Header.Get(headerNonce)
	key.signResponse(w, t.self, nonce, now)
	ms, err := strconv.ParseInt(r.Header.Get(headerTime), 10, 64)
	if err != nil || now.Sub(time.UnixMilli(ms)).Abs() > replayWindow {
		return "", ErrClock
	}
	from = r.Header.Get(headerFrom)
	if t.CheckCertificate != nil {
		if err := t.CheckCertificate(r, from); err != nil {
			return "", err
		}
	}
	t.mu.Lock()
	fresh := t.nonces.add(from+"\n"+nonce, now)
	t.mu.Unlock()
	if !fresh {
		return "", ErrReplay
	}
	return from, nil
}

// VerifyResponse checks that the response to a signed request comes from the intended recipient. It also
// records that node's clock skew, to correct the timestamp of the next request. Call it for error responses
// too.
func (t *Keyring) VerifyResponse(resp *http.Response) error {
	to := resp.Request.Header.Get(headerTo)
	ms, err := strconv.ParseInt(resp.Header.Get(headerTime), 10, 64)
	if err != nil || t.responseKeys(resp.Request.Header, resp.Header) == nil {
		return fmt.Errorf("response from %s: %w", to, ErrSignature)
	}
	skew := time.Until(time.UnixMilli(ms))
	t.mu.Lock()
	defer t.mu.Unlock()
	if skew.Abs() < replayWindow/2 {
		delete(t.skews, to)
	} else {
		t.skews[to] = skew
	}
	return nil
}

func (t *Keyring) forgetSkew(peer string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.skews, peer)
}

// responseKeys returns the keys that signed the response to a request, or nil if no known key did.
func (t *Keyring) responseKeys(request, response http.Header) *keys {
	return t.findKeys(func(k *keys) bool {
		want := k.responseSignature(request.Get(headerTo), request.Get(headerNonce), response.Get(headerTime))
		return hmac.Equal([]byte(want), []byte(response.Get(headerSignature)))
	})
}

// primaryKeys returns the keys that this node signs with.
func (t *Keyring) primaryKeys() *keys { return &(*t.keys.Load())[0] }

// findKeys returns the first keys for which fits returns true, or nil.
func (t *Keyring) findKeys(fits func(*keys) bool) *keys {
	all := *t.keys.Load()
	for i := range all {
		if fits(&all[i]) {
			return &all[i]
		}
	}
	return nil
}

// signResponse sets the time and signature headers of the response to a request that was signed with k.
func (k *keys) signResponse(w http.ResponseWriter, self, nonce string, now time.Time) {
	stamp := strconv.FormatInt(now.UnixMilli(), 10)
	w.Header().Set(headerTime, stamp)
	w.Header().Set(headerSignature, k.responseSignature(self, nonce, stamp))
}

func (k *keys) requestSignature(r *http.Request, body []byte) string {
	sum := sha256.Sum256(body)
	h := r.Header
	return k.mac("request", r.Method, r.URL.EscapedPath(), r.URL.RawQuery, h.Get(headerFrom), h.Get(headerTo),
		h.Get(headerTime), h.Get(headerNonce), hex.EncodeToString(sum[:]))
}

func (k *keys) responseSignature(self, nonce, stamp string) string {
	return k.mac("answer", self, nonce, stamp)
}

func (k *keys) mac(parts ...string) string {
	m := hmac.New(sha256.New, k.sign[:])
	io.WriteString(m, strings.Join(parts, "\n"))
	return hex.EncodeToString(m.Sum(nil))
}

// helloSize is the length in bytes of the hello message that opens a gossip connection.
const helloSize = 32

// hello returns the opening message for a gossip connection of the given kind: 16 random bytes, and 16 bytes
// that prove knowledge of the secret. It prevents outsiders from using up the limited connection slots. A
// replayed hello gains only a slot, because all later data is encrypted.
func (t *Keyring) hello(kind byte) []byte {
	b := make([]byte, helloSize)
	rand.Read(b[:helloSize/2])
	copy(b[helloSize/2:], t.primaryKeys().hello(kind, b))
	return b
}

// isValidHello reports whether the hello message of a gossip connection was made with a known secret.
func (t *Keyring) isValidHello(kind byte, hello []byte) bool {
	matches := func(k *keys) bool {
		return hmac.Equal([]byte(k.hello(kind, hello))[:helloSize/2], hello[helloSize/2:])
	}
	return len(hello) == helloSize && t.findKeys(matches) != nil
}

func (k *keys) hello(kind byte, hello []byte) string {
	return k.mac("gossip", string(kind), hex.EncodeToString(hello[:helloSize/2]))
}

// nonceCache remembers nonces for at least window, in two generations.
type nonceCache struct {
	limit     int
	window    time.Duration
	cur, prev map[string]struct{}
	startedAt time.Time // startedAt is when the generation cur was started.
}

// add records a nonce and reports whether it is new. While the current generation is full, add rejects every
// nonce.
func (c *nonceCache) add(nonce string, now time.Time) bool {
	if age := now.Sub(c.startedAt); c.cur == nil || age >= c.window {
		c.prev = c.cur
		if age >= 2*c.window {
			c.prev = nil
		}
		c.cur = map[string]struct{}{}
		c.startedAt = now
	}
	if _, seen := c.cur[nonce]; seen || len(c.cur) >= c.limit {
		return false
	}
	if _, seen := c.prev[nonce]; seen {
		return false
	}
	c.cur[nonce] = struct{}{}
	return true
}
