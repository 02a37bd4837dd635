package acme

import (
	"cmp"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

const (
	day      = 24 * time.Hour
	lifetime = 90 * day
	shop     = "shop.example.test"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// issue returns a certificate whose lifetime begins now. Its signature is by a key that nothing trusts.
func issue(name, issuer string, key crypto.PublicKey) string {
	signer, _, _ := generateKey()
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		DNSNames:  []string{name},
		NotBefore: time.Now(),
		NotAfter:  time.Now().Add(lifetime),
	}
	parent := &x509.Certificate{Subject: pkix.Name{CommonName: issuer}}
	der := must(x509.CreateCertificate(rand.Reader, template, parent, key, signer))
	return string(encodeCertificate(&x509.Certificate{Raw: der}))
}

func newPair(name, issuer string) (certificate, key string) {
	private, key, _ := generateKey()
	return issue(name, issuer, private.Public()), key
}

func newCertificate(name string) *Certificate {
	certificate, key := newPair(name, "root")
	return must(ParseCertificate(secret.String(certificate + key)))
}

// fakeAuthority is an ACME server without sockets, for tests in a synctest bubble. The cases use a real one.
type fakeAuthority struct {
	sync.Mutex
	// isServed reports whether the ingresses serve the challenge of a name.
	isServed func(name string) bool
	// orderStatus, unless it is 0, fails all new orders with problemType and retryAfter.
	orderStatus             int
	problemType, retryAfter string
	// isStuck keeps all authorizations pending.
	isStuck bool
	// window is the beginning of the hour in which it wants renewals.
	window time.Time

	// needsExternalAccount refuses all new accounts, and refusesRevocations all revocations.
	needsExternalAccount, refusesRevocations bool
	// closed has the URLs of the deactivated accounts, and revoked the revoked certificates.
	closed  []string
	revoked []*x509.Certificate
	// accountURLs maps the public keys of accounts to their URLs.
	accountURLs map[string]string

	accounts, inquiries int
	orders              []time.Time
	statuses, chains    map[string]string
}

func (a *fakeAuthority) RoundTrip(r *http.Request) (*http.Response, error) {
	a.Lock()
	defer a.Unlock()
	var payload struct {
		Identifiers              []struct{ Value string }
		CSR, Certificate, Status string
	}
	var header struct {
		KID string
		JWK json.RawMessage
	}
	if r.Method == http.MethodPost {
		var signed struct{ Protected, Payload string }
		json.NewDecoder(r.Body).Decode(&signed)
		json.Unmarshal(must(base64.RawURLEncoding.DecodeString(signed.Payload)), &payload)
		json.Unmarshal(must(base64.RawURLEncoding.DecodeString(signed.Protected)), &header)
	}
	step, name, _ := strings.Cut(r.URL.Path[1:], "/")
	w := httptest.NewRecorder()
	w.Header().Set("Replay-Nonce", rand.Text())
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Location", r.URL.String())
	respond := func(text string) { strings.NewReplacer("URL", "https://"+r.Host, "NAME", name).WriteString(w, text) }
	refuse := func(problem string) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusForbidden)
		respond(`{"type": "urn:ietf:params:acme:error:` + problem + `"}`)
	}
	if slices.Contains(a.closed, cmp.Or(header.KID, a.accountURLs[string(header.JWK)])) {
		refuse("unauthorized")
		return w.Result(), nil
	}
	switch step {
	case "dir":
		respond(`{"newNonce": "URL/nonce", "newAccount": "URL/account", "newOrder": "URL/order",
			"revokeCert": "URL/revoke", "renewalInfo": "URL/ari", "meta": {"termsOfService": "URL/terms"}}`)
	case "account":
		if a.needsExternalAccount {
			refuse("externalAccountRequired")
			break
		}
		a.accounts++
		a.accountURLs[string(header.JWK)] = fmt.Sprint("https://", r.Host, "/update/", a.accounts)
		w.Header().Set("Location", a.accountURLs[string(header.JWK)])
		respond(`{"status": "valid"}`)
	case "update":
		if payload.Status == "deactivated" {
			a.closed = append(a.closed, header.KID)
		}
		respond(`{}`)
	case "revoke":
		if a.refusesRevocations {
			refuse("malformed")
			break
		}
		a.revoked = append(a.revoked, must(x509.ParseCertificate(must(base64.RawURLEncoding.DecodeString(payload.Certificate)))))
	case "order":
		a.orders = append(a.orders, time.Now())
		if a.orderStatus != 0 {
			w.Header().Set("Content-Type", "application/problem+json")
			w.Header().Set("Retry-After", a.retryAfter)
			w.WriteHeader(a.orderStatus)
			respond(`{"type": "urn:ietf:params:acme:error:` + a.problemType + `", "detail": "not\nnow"}`)
			break
		}
		name = payload.Identifiers[0].Value
		a.statuses[name] = "pending"
		respond(`{"status": "pending", "authorizations": ["URL/authz/NAME"], "finalize": "URL/finalize/NAME"}`)
	case "authz":
		respond(`{"status": "` + a.statuses[name] + `", "identifier": {"type": "dns", "value": "NAME"},
			"challenges": [{"type": "http-01", "url": "URL/challenge/NAME", "token": "NAME"}]}`)
	case "challenge":
		if a.isServed(name) && !a.isStuck {
			a.statuses[name] = "valid"
		}
		respond(`{}`)
	case "finalize":
		request := must(x509.ParseCertificateRequest(must(base64.RawURLEncoding.DecodeString(payload.CSR))))
		a.chains[name] = issue(name, r.Host, request.PublicKey)
		respond(`{"status": "valid", "certificate": "URL/chain/NAME"}`)
	case "chain":
		w.Header().Set("Content-Type", "application/pem-certificate-chain")
		w.WriteString(a.chains[name])
	case "ari":
		a.inquiries++
		fmt.Fprintf(w, `{"suggestedWindow": {"start": %q, "end": %q}}`,
			a.window.Format(time.RFC3339), a.window.Add(time.Hour).Format(time.RFC3339))
	}
	return w.Result(), nil
}
