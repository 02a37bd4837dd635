package ingress

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/acme"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

// A user's certificate is a secret of its app, so that it is listed, removed and set aside like one. But a release
// without domains passes all secrets of an app to its programs. The value is therefore encrypted with a wrapping key,
// which is among the settings.Certificates, where no release lets programs see it.

// wrappingKeyPrefix begins the name of a wrapping key. The rest is random, so that clusters that meet keep both keys.
const wrappingKeyPrefix = "wrapping-key-"

// CheckOwn implements api.Certificates.
func (CertificateStatus) CheckOwn(text secret.String) error {
	return acme.CheckCertificate(text, time.Now())
}

// PrepareOwn implements api.Certificates.
func (c CertificateStatus) PrepareOwn(r settings.Record) (records []settings.Record, covered []string, err error) {
	state := c.store.read()
	previous := c.store.ownCertificate(state.source.Settings, r.Application)
	if r.IsRemoved {
		return append(slotRecords(state.KeepRemoved(r.Application, previous, nil, time.Now())), r), nil, nil
	}
	own, err := acme.ParseCertificate(r.Secret)
	if err != nil {
		return nil, nil, err
	}
	var lost []string
	for _, n := range state.Needs {
		if state.programs[n.Name].Group != r.Application {
			continue
		}
		switch isCovered, isLost := state.TryOwn(n, own, time.Now()); {
		case isCovered:
			covered = append(covered, n.Name)
		case isLost:
			lost = append(lost, n.Name)
		}
	}
	if lost != nil {
		return nil, nil, fmt.Errorf("the certificate does not cover %s, which would be left without one: "+
			"pass one that does, or first run supervisorctl secret rm %s %s", strings.Join(lost, ", "), r.Application, r.Name)
	}
	kept := slotRecords(state.KeepRemoved(r.Application, previous, own, time.Now()))
	return append(kept, wrapSecret(state.source.Settings, r)...), covered, nil
}

// CheckWildcard returns an error if this node serves HTTPS, and the app's own certificate does not cover a wildcard.
// An expired certificate suffices for a wildcard that is served already, because the expiry must not block a fix.
func (c CertificateStatus) CheckWildcard(app, wildcard string) error {
	state := c.store.read()
	own := c.store.ownCertificate(state.source.Settings, app)
	_, isServed := state.findNeed(wildcard)
	if c.options.Load().HTTPS == "" || own.Covers(wildcard) && (isServed || time.Now().Before(own.Leaf.NotAfter)) {
		return nil
	}
	return fmt.Errorf("the app has no valid certificate for %s, and %s: run %s, or write http:// before the name",
		wildcard, wildcardObstacle, installCommand(app))
}

// installCommand returns the command with which a user installs the certificate of an app.
func installCommand(app string) string {
	return "supervisorctl secret set " + app + " " + settings.OwnCertificate + " <both.pem"
}

// wrapSecret returns r with the value "KEYNAME:CIPHERTEXT", after a new wrapping key if the cluster has none.
func wrapSecret(current settings.Set, r settings.Record) (records []settings.Record) {
	keys := slices.DeleteFunc(current.List(settings.Certificates, settings.Secret), func(r settings.Record) bool {
		return !strings.HasPrefix(r.Name, wrappingKeyPrefix)
	})
	if len(keys) == 0 {
		keys = []settings.Record{{Key: slotKey(wrappingKeyPrefix + rand.Text()), Secret: secret.String(rand.Text())}}
		records = keys
	}
	sealed := newWrapper(keys[0].Secret).Seal(nil, nil, []byte(r.Secret.Reveal()), nil)
	r.Secret = secret.String(keys[0].Name + ":" + base64.StdEncoding.EncodeToString(sealed))
	return append(records, r)
}

// unwrapSecret reverses wrapSecret. It returns false if the value is damaged, or its key has not arrived.
func unwrapSecret(current settings.Set, value secret.String) (secret.String, bool) {
	name, encoded, _ := strings.Cut(value.Reveal(), ":")
	key, exists := current.Get(slotKey(name))
	sealed, err := base64.StdEncoding.DecodeString(encoded)
	if !exists || err != nil {
		return "", false
	}
	plain, err := newWrapper(key.Secret).Open(nil, nil, sealed, nil)
	return secret.String(plain), err == nil
}

func newWrapper(key secret.String) cipher.AEAD {
	sum := sha256.Sum256([]byte(key.Reveal()))
	// Neither call can fail with a key of this size.
	block, _ := aes.NewCipher(sum[:])
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	return aead
}
