package secret

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"testing"
)

const marker = "hunter2"

func TestValuesRedactThemselves(t *testing.T) {
	type holder struct {
		Password String
		Webhook  *URL
		Values   map[string]String
	}
	webhook := URL("https://u:" + marker + "@example.com/" + marker + "?token=" + marker + "#" + marker)
	values := []any{String(marker), webhook, holder{
		Password: marker,
		Webhook:  &webhook,
		Values:   map[string]String{"a": marker},
	}}
	for _, value := range values {
		t.Run(fmt.Sprintf("%T", value), func(t *testing.T) {
			var out bytes.Buffer
			for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%d", "%20s"} {
				fmt.Fprintf(&out, verb+"\n", value)
			}
			slog.New(slog.NewTextHandler(&out, nil)).Info("text", "value", value)
			slog.New(slog.NewJSONHandler(&out, nil)).Info("json", "value", value)
			if err := json.NewEncoder(&out).Encode(value); err != nil {
				t.Fatal(err)
			}
			for line := range strings.Lines(out.String()) {
				if strings.Contains(line, marker) || !strings.Contains(line, Mask) {
					t.Errorf("got %q, want %s in place of the secret", line, Mask)
				}
			}
		})
	}
}

func TestURLString(t *testing.T) {
	tests := []struct {
		url  URL
		want string
	}{
		{url: "", want: ""},
		{url: "https://example.com", want: "https://example.com"},
		{url: "https://example.com:8443/", want: "https://example.com:8443/"},
		{url: "https://example.com/services/T1/key", want: "https://example.com/***"},
		{url: "https://example.com?token=key", want: "https://example.com/***"},
		{url: "http://user:key@[::1]:80", want: "http://[::1]:80/***"},
		{url: "example.com/key", want: "***"},
		{url: "https://example.com/%zzkey", want: "***"},
	}
	for _, test := range tests {
		t.Run(test.url.Reveal(), func(t *testing.T) {
			if got := test.url.String(); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestStripURL(t *testing.T) {
	webhook := URL("https://example.com/" + marker)
	inner := &url.Error{Op: "Get", URL: webhook.Reveal(), Err: context.Canceled}
	err := StripURL(&url.Error{Op: "Post", URL: webhook.Reveal(), Err: inner})
	if got, want := err.Error(), "context canceled"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want an error that wraps %v", err, context.Canceled)
	}
	if err := StripURL(nil); err != nil {
		t.Errorf("StripURL(nil) = %v, want nil", err)
	}
}
