package process

import (
	"fmt"
	"strings"
	"testing"
)

func TestParseHeaders(t *testing.T) {
	for text, want := range map[string]string{
		"host: shop:8080":                      "Host=shop:8080|",
		"Host: shop, X-Forwarded-Proto: https": "Host=shop|X-Forwarded-Proto=https|",
		"\nHost:shop,\nCookie: a=1, b=2":       "Host=shop|Cookie=a=1, b=2|",
		`Host="shop",X-A='a, b=c',X-B=`:        "Host=shop|X-A=a, b=c|X-B=|",
		"Accept: text/html, text/plain":        "Accept=text/html, text/plain|",
	} {
		headers, err := ParseHeaders(text)
		var got strings.Builder
		for _, h := range headers {
			fmt.Fprintf(&got, "%s=%s|", h.Name, h.Value.Reveal())
		}
		if err != nil || got.String() != want {
			t.Errorf("%q: got %q, %v, want %q", text, &got, err, want)
		}
	}
	for _, text := range []string{
		"hunter2", `A: "hunter2`, `A: "x" hunter2`, "A: hunter2\rB", "Host: https://hunter2/", "A: 1, a: hunter2",
		"Content-Length: 5",
	} {
		if _, err := ParseHeaders(text); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want an error without the value", text, err)
		}
	}
}

func FuzzParseHeaders(f *testing.F) {
	f.Add("Host: shop, A='b'\nC: d")
	f.Fuzz(func(t *testing.T, text string) {
		headers, _ := ParseHeaders(text)
		for _, h := range headers {
			if strings.ContainsAny(h.Name+h.Value.Reveal(), "\r\n") {
				t.Errorf("%q yields a header with a line break", text)
			}
		}
	})
}
