package doctor

import (
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// A user has asked for a removal, so it must not make doctor fail.
func TestOnlyRemovalIsHarmlessExclusion(t *testing.T) {
	for reason, severity := range map[error]Severity{
		certs.ErrRemoved:       Warning,
		certs.ErrRevoked:       Error,
		certs.ErrNoCertificate: Error,
	} {
		found := Excluded(fmt.Errorf("join: %w", reason))
		if len(found) != 1 || found[0].Severity != severity || !found[0].IsOutsider {
			t.Errorf("%v: got %+v, want one problem of an outsider with the severity %v", reason, found, severity)
		}
	}
}
