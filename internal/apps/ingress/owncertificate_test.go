package ingress

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

func TestSecretsOfAppDoNotRevealOwnCertificate(t *testing.T) {
	key := settings.Key{Application: "shop", Kind: settings.Secret, Name: settings.OwnCertificate}
	plain := settings.Record{Key: key, Secret: "PRIVATE KEY"}
	records := wrapSecret(settings.Set{}, plain)
	for i := range records {
		records[i].Clock = 1
	}
	all := settings.NewSet(records)
	stored, _ := all.Get(key)
	if _, ok := unwrapSecret(all.Of("shop"), stored.Secret); ok || strings.Contains(stored.Secret.Reveal(), "PRIVATE KEY") {
		t.Error("the secrets of the app reveal the key")
	}
	if got, _ := unwrapSecret(all, stored.Secret); got != plain.Secret {
		t.Errorf("unwrapped %q", got.Reveal())
	}
	if len(wrapSecret(all, plain)) != 1 {
		t.Error("a second certificate adds another wrapping key")
	}
}

func TestStoredOwnCertificateStaysReadable(t *testing.T) {
	const stored secret.String = "wrapping-key-A:OYo9QMck8aylJruEIFtEMZj/emDNO+THdSuYRYn1pw=="
	keys := settings.NewSet([]settings.Record{{Key: slotKey("wrapping-key-A"), Secret: "key", Clock: 1}})
	if got, _ := unwrapSecret(keys, stored); got != "PEM" {
		t.Errorf("unwrapped %q", got.Reveal())
	}
}
