package ctl

import (
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/access/login"
)

func TestMayContainSecret(t *testing.T) {
	text := login.Login{Nodes: []login.Node{{Name: "n1", Address: "n1:9001"}}, Token: "secret"}.Encode()
	for line, want := range map[string]bool{
		"login svc_damaged":           true,
		text:                          true,
		"supervisorctl login " + text: true,
		"secret set shop KEY value":   true,
		"secret set shop KEY=value":   true,
		"secret set shop KEY":         false,
		"secret":                      false,
		"restart svc_web":             false,
	} {
		if got := mayContainSecret(line); got != want {
			t.Errorf("mayContainSecret(%q) = %v, want %v", line, got, want)
		}
	}
}

func TestUnreachableServerIsRedacted(t *testing.T) {
	var out outcome
	c := newControl(options{serverURL: "http://ann:secret@n1:9001"}, nil, &out, &out)
	c.reportNative(t.Context(), "apps", plainWording, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED})
	if got, want := out.String(), "http://ann:xxxxx@n1:9001"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReleasesEscapesControlCharacters(t *testing.T) {
	url := deployServer(t, func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"differences": [{"name": "shop", "node": "n2", "text": "prepare: \u001b[31mfailed"}]}`)
	})
	got := runWith(t, "", "-s", url, "releases")
	if !strings.Contains(got.out, "shop: n2 differs: prepare") || strings.Contains(got.out, "\x1b") {
		t.Errorf("got %q, want the difference without a control character", got.out)
	}
}
