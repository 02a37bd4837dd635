package settings

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

func TestCertificatesTakeNoRoomFromApps(t *testing.T) {
	large := secret.String(strings.Repeat("x", maxClusterSecretBytes))
	certificate := Record{Key: Key{Application: Certificates, Kind: Secret, Name: "a"}, Secret: large, Clock: 1}
	password := Record{Key: Key{Application: "shop", Kind: Secret, Name: "A"}, Secret: "x", Clock: 1}
	if err := NewSet([]Record{certificate}).CheckSecretFits(password); err != nil {
		t.Error(err)
	}
	if err := NewSet([]Record{password}).CheckSecretFits(certificate); err != nil {
		t.Error(err)
	}
}

func TestCommandsDoNotGetOwnCertificate(t *testing.T) {
	r := Record{Key: Key{Application: "shop", Kind: Secret, Name: OwnCertificate}, Secret: "key", Clock: 1}
	if err := CheckSecret(r); err != nil {
		t.Error(err)
	}
	if env := NewSet([]Record{r}).SecretEnvironment("shop"); env != nil {
		t.Errorf("environment = %q, want none", env)
	}
}
