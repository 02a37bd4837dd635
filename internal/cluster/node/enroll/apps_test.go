package enroll

import (
	"bytes"
	"context"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// singleUseToken returns a token that admits one host.
func (h *host) singleUseToken() certs.Token {
	h.t.Helper()
	text, err := h.JoinToken(time.Hour, 1)
	if err != nil {
		h.t.Fatal(err)
	}
	token, err := certs.ParseToken(text)
	if err != nil {
		h.t.Fatal(err)
	}
	return token
}

func TestAppCheckGetsLargeVersions(t *testing.T) {
	one, two := founder(t), newcomer("two", listen(t))
	template := bytes.Repeat([]byte("x"), 4*maxJoin)
	two.Apps.Names = []string{"shop"}
	two.Apps.Versions = []AppVersion{{Name: "shop", Manifest: map[string][]byte{"a.tmpl": template}}}
	one.SetAppCheck(func(_ context.Context, host Newcomer) ([]string, error) {
		if host.Apps.Versions == nil {
			return nil, ErrNeedsVersions
		}
		if !bytes.Equal(host.Apps.Versions[0].Manifest["a.tmpl"], template) {
			t.Error("the manifest has not arrived whole")
		}
		return []string{"a warning"}, nil
	})
	admission, err := Join(t.Context(), one.singleUseToken(), two)
	if err != nil || !slices.Equal(admission.Warnings, []string{"a warning"}) {
		t.Errorf("Join gives the warnings %q and the error %v", admission.Warnings, err)
	}
}
