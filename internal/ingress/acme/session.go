package acme

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/mholt/acmez/v3"
	"github.com/mholt/acmez/v3/acme"

	"github.com/supvisors/supvisors/internal/ingress/route"
	"github.com/supvisors/supvisors/internal/secret"
)

const (
	requestTimeout   = 30 * time.Second
	maxResponseBytes = 256 << 10
	maxChainBytes    = 32 << 10
	maxReasonRunes   = 600
)

// A refusal is an error response with a Retry-After header.
type refusal struct {
	status int
	until  time.Time
}

func (r refusal) Error() string {
	return fmt.Sprintf("the authority has responded with status %d, and accepts no request before %s",
		r.status, formatTime(r.until))
}

// A session makes the requests of one order or inquiry. It is not safe for concurrent use.
type session struct {
	client    *acme.Client
	transport http.RoundTripper
	// refusal is the last one that applies to the session. The library neither reports nor obeys it.
	refusal refusal
}

func newSession(authority string, transport http.RoundTripper) *session {
	s := &session{transport: transport}
	s.client = &acme.Client{
		Directory:  authority,
		UserAgent:  "supvisors",
		HTTPClient: &http.Client{Transport: s, Timeout: requestTimeout},
	}
	return s
}

func (s *session) isRefused() bool { return time.Now().Before(s.refusal.until) }

// RoundTrip implements http.RoundTripper. It limits responses, and sends nothing before a Retry-After has passed.
func (s *session) RoundTrip(r *http.Request) (*http.Response, error) {
	if s.isRefused() {
		if r.Body != nil {
			r.Body.Close()
		}
		return nil, s.refusal
	}
	resp, err := s.transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	resp.Body = http.MaxBytesReader(nil, resp.Body, maxResponseBytes)
	if resp.StatusCode >= http.StatusBadRequest {
		s.refusal = refusal{status: resp.StatusCode, until: parseRetryAfter(resp.Header.Get("Retry-After"), time.Now())}
	}
	return resp, nil
}

// parseRetryAfter returns zero for a header that is empty or invalid.
func parseRetryAfter(header string, now time.Time) time.Time {
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil {
		return now.Add(time.Duration(seconds) * time.Second)
	}
	at, _ := http.ParseTime(header)
	return at
}

// register creates an account, and so accepts the terms of the authority.
func (s *session) register(ctx context.Context) (record, error) {
	directory, err := s.client.GetDirectory(ctx)
	if err != nil {
		return record{}, err
	}
	key, keyPEM, err := generateKey()
	if err != nil {
		return record{}, err
	}
	created, err := s.client.NewAccount(ctx, acme.Account{PrivateKey: key, TermsOfServiceAgreed: true})
	if err != nil {
		return record{}, err
	}
	account := record{
		recordID:   recordID{Kind: accountKind, Authority: s.client.Directory},
		Time:       time.Now(),
		PEM:        keyPEM,
		AccountURL: created.Location,
	}
	if directory.Meta != nil {
		account.Terms = oneLine(directory.Meta.TermsOfService)
	}
	return account, nil
}

// errDamagedAccount means that the stored key of an account cannot be read.
var errDamagedAccount = errors.New("cannot log in to the certificate authority: the key of the account is damaged")

// needsNewAccount reports whether an order has failed because its account is of no use any more.
func needsNewAccount(err error) bool {
	problem, _ := errors.AsType[acme.Problem](err)
	return problem.Type == acme.ProblemTypeAccountDoesNotExist || errors.Is(err, errDamagedAccount)
}

// obtain orders a certificate with a new key. replaced is its predecessor, or nil.
func (s *session) obtain(
	ctx context.Context, account record, name string, replaced *Certificate, present solver,
) (*Certificate, error) {
	block, _ := pem.Decode([]byte(account.PEM))
	if block == nil {
		return nil, errDamagedAccount
	}
	accountKey, err := x509.ParseECPrivateKey(block.Bytes)
	if err != nil {
		return nil, errDamagedAccount
	}
	directory, err := s.client.GetDirectory(ctx)
	if err != nil {
		return nil, err
	}
	key, keyPEM, err := generateKey()
	if err != nil {
		return nil, err
	}
	request, err := acmez.NewCSR(key, []string{name})
	if err != nil {
		return nil, err
	}
	parameters := acmez.OrderParameters{
		Account:     acme.Account{Status: acme.StatusValid, Location: account.AccountURL, PrivateKey: accountKey},
		Identifiers: []acme.Identifier{{Type: "dns", Value: name}},
		CSR:         acmez.StaticCSR(request),
	}
	if replaced != nil && directory.RenewalInfo != "" {
		parameters.Replaces = replaced.Leaf
	}
	client := acmez.Client{Client: s.client, ChallengeSolvers: map[string]acmez.Solver{acme.ChallengeTypeHTTP01: present}}
	chains, err := client.ObtainCertificate(ctx, parameters)
	if err != nil {
		return nil, err
	}
	return checkIssued(chains, keyPEM, name)
}

// checkIssued returns the preferred chain with its key, unless it is unfit to replace a working certificate.
func checkIssued(chains []acme.Certificate, keyPEM, name string) (*Certificate, error) {
	if len(chains) == 0 || len(chains[0].ChainPEM) > maxChainBytes {
		return nil, fmt.Errorf("the authority's certificate chain is missing or exceeds %d KiB", maxChainBytes>>10)
	}
	c, err := ParseCertificate(secret.String(keyPEM + string(chains[0].ChainPEM)))
	switch {
	case err != nil || !c.covers(name):
		return nil, errors.New("the authority has sent a certificate that does not match the order")
	case c.hasExpired(time.Now()):
		return nil, errors.New("the new certificate has already expired: check the clocks of the nodes")
	}
	return c, nil
}

// askRenewalTime returns when the authority wants a certificate to be renewed. The serial number selects a point in the
// suggested window, which spreads the renewals and is the same at each inquiry.
func (s *session) askRenewalTime(ctx context.Context, c *Certificate) (time.Time, error) {
	info, err := s.client.GetRenewalInfo(ctx, c.Leaf)
	if err != nil {
		return time.Time{}, err
	}
	const points = 256
	window := info.SuggestedWindow
	point := time.Duration(c.Leaf.SerialNumber.Uint64() % points)
	return window.Start.Add(window.End.Sub(window.Start) / points * point), nil
}

// A solver makes all nodes serve a challenge. It implements acmez.Solver.
type solver func(context.Context, route.Challenge) error

func (s solver) Present(ctx context.Context, c acme.Challenge) error {
	return s(ctx, route.Challenge{Name: c.Identifier.Value, Token: c.Token, Response: c.KeyAuthorization})
}

// CleanUp does nothing, because the result of the order replaces the record with the challenge.
func (solver) CleanUp(context.Context, acme.Challenge) error { return nil }

func generateKey() (*ecdsa.PrivateKey, string, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, "", err
	}
	der, err := x509.MarshalECPrivateKey(key)
	return key, string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})), err
}

// describeFailure returns the reason of a failed order, in the authority's own words if it has given any.
func describeFailure(err error) string {
	if r, ok := errors.AsType[refusal](err); ok {
		return r.Error()
	}
	if problem, ok := errors.AsType[acme.Problem](err); ok {
		class := strings.TrimPrefix(problem.Type, acme.ProblemTypeNamespace)
		return oneLine(fmt.Sprintf("the authority reports (%s): %s", class, cmp.Or(problem.Detail, problem.Title)))
	}
	return oneLine(err.Error())
}

// oneLine makes a text from the network fit for logs and terminals.
func oneLine(text string) string {
	words := strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return fmt.Sprintf("%.*s", maxReasonRunes, strings.Join(words, " "))
}
