package enroll

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

func TestInterruptedRotationKeepsOldSecretValid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := loneNode(t, slog.New(slog.DiscardHandler))
		old := m.Shared().Secrets.List[0]
		ctx, cancel := context.WithTimeout(t.Context(), inFlightGrace/2)
		defer cancel()
		err := m.Rotate(ctx, nil)
		if isKept := slices.Contains(m.Shared().Secrets.List, old); !isKept || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, and the old secret is valid: %t; want a timeout and a valid secret", err, isKept)
		}
	})
}

func TestRotationYieldsToSecretOfAnotherNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := loneNode(t, slog.New(slog.DiscardHandler))
		result := make(chan error)
		go func() { result <- m.Rotate(t.Context(), nil) }()
		synctest.Wait()
		theirs := certs.NewSecret()
		m.mergeShared(m.Shared().WithSecrets(theirs))
		if err := <-result; !errors.Is(err, errRotating) || !slices.Equal(m.Shared().Secrets.List, []string{theirs}) {
			t.Errorf("got %v, want %v and the other node's secret", err, errRotating)
		}
	})
}
