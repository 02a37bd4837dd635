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
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/mholt/acmez/v3"
	"github.com/mholt/acmez/v3/acme"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/lib/secret"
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

// A session makes the requests of one job. It is not safe for concurrent use.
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
	// Not every authority uses the type of problem that is meant for this.
	_, isRefused := errors.AsType[acme.Problem](err)
	if isRefused && directory.Meta != nil && directory.Meta.ExternalAccountRequired ||
		hasProblemType(err, acme.ProblemTypeExternalAccountRequired) {
		return record{}, errExternalAccount
	}
	if err != nil {
		return record{}, err
	}
	account := record{
		recordID:   recordID{Kind: accountKind, Authority: s.client.Directory},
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

// errExternalAccount means that the authority binds each ACME account to the account of a customer.
var errExternalAccount = errors.New("the authority requires an external account (EAB), which is not supported")

func hasProblemType(err error, types ...string) bool {
	problem, ok := errors.AsType[acme.Problem](err)
	return ok && slices.Contains(types, problem.Type)
}

// needsNewAccount reports whether an order has failed because its account is of no use any more. A backup from before
// a rotation has a deactivated account.
func (s *session) needsNewAccount(ctx context.Context, account record, failure error) bool {
	// A failed challenge has the same type of problem, but arrives in a successful response.
	if !hasProblemType(failure, acme.ProblemTypeUnauthorized) || s.refusal.status == 0 {
		return hasProblemType(failure, acme.ProblemTypeAccountDoesNotExist) || errors.Is(failure, errDamagedAccount)
	}
	login, err := parseAccount(account)
	if err == nil {
		login, err = s.client.GetAccount(ctx, login)
	}
	return isAccountGone(err) || err == nil && login.Status != acme.StatusValid
}

// isAccountGone reports whether err means that an account is unknown, deactivated or damaged.
func isAccountGone(err error) bool {
	return hasProblemType(err, acme.ProblemTypeAccountDoesNotExist, acme.ProblemTypeUnauthorized) ||
		errors.Is(err, errDamagedAccount)
}

func parseAccount(account record) (acme.Account, error) {
	key, err := parseKey([]byte(account.PEM))
	if err != nil {
		return acme.Account{}, errDamagedAccount
	}
	return acme.Account{Status: acme.StatusValid, Location: account.AccountURL, PrivateKey: key}, nil
}

// parseKey reads a key from generateKey.
func parseKey(text []byte) (*ecdsa.PrivateKey, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, errors.New("the stored key is damaged")
	}
	return x509.ParseECPrivateKey(block.Bytes)
}

// deactivate closes an account, whose authorizations would let a thief order certificates without a challenge.
func (s *session) deactivate(ctx context.Context, account record) error {
	login, err := parseAccount(account)
	if err == nil {
		login.Status = acme.StatusDeactivated
		_, err = s.client.UpdateAccount(ctx, login)
	}
	if isAccountGone(err) {
		return nil
	}
	return err
}

// revoke revokes an ordered certificate. Its own key signs the request, so the account may be closed already.
func (s *session) revoke(ctx context.Context, c *Certificate) error {
	key, err := parseKey(c.keyPEM())
	if err == nil {
		err = s.client.RevokeCertificate(ctx, acme.Account{}, c.Leaf, key, acme.ReasonKeyCompromise)
	}
	if hasProblemType(err, acme.ProblemTypeAlreadyRevoked) {
		return nil
	}
	return err
}

// obtain orders a certificate with a new key. replaced is its predecessor, or nil.
func (s *session) obtain(
	ctx context.Context, account record, name string, replaced *Certificate, present solver,
) (*Certificate, error) {
	login, err := parseAccount(account)
	if err != nil {
		return nil, err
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
		Account:     login,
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
	case err != nil || !c.Covers(name):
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
