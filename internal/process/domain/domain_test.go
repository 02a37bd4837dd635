package domain

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
)

func TestParseList(t *testing.T) {
	got, err := ParseList("Shop.Example.com., HTTP://localhost/,\nhttps://shop.example.com/API/v1/ ,, xn--bcher-kva.example")
	want := []Entry{
		{Name: "shop.example.com"},
		{Name: "localhost", IsPlain: true},
		{Name: "shop.example.com", Path: "/API/v1"},
		{Name: "xn--bcher-kva.example"},
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("ParseList = %v, %v; want %v", got, err, want)
	}
	if names := Names(got); !slices.Equal(names, []string{"shop.example.com", "localhost", "xn--bcher-kva.example"}) {
		t.Errorf("Names = %v", names)
	}
}

// invalidLists maps a part of an error to the texts that cause it.
var invalidLists = map[string][]string{
	"wildcard":     {"*.*.a.test", "a.*.test", "a*.test", "*a.test", "*.", "*", "a.test/api/*"},
	"IP address":   {"192.0.2.1", "http://127.1/x", "[::1]", "2001:db8::1"},
	"has a port":   {"a.test:8443", "http://a.test:80/x"},
	"scheme":       {"ftp://a.test", "://a.test"},
	"commas":       {"a.test b.test"},
	"Punycode":     {"bücher.example", "\u212aelvin.example"},
	"occurs twice": {"a.test, http://A.test/", "a.test/x,a.test/x/"},
	"invalid path": {"a.test/x/../y", "a.test//x", "a.test/x?y", "a.test/x%2Fy", "a.test/#x"},
	"shorter":      {"a.test/" + strings.Repeat("x", maxPathLength)},
	"not a valid name": {
		"/api", "*..test", "http://", ".a.test", "a..test", "-a.test", "a_b.test", "ann@a.test", "a\x00.test",
		strings.Repeat("a", 64) + ".test", strings.Repeat("a.", 125) + "test",
	},
}

func TestParseListErrors(t *testing.T) {
	for want, texts := range invalidLists {
		for _, text := range texts {
			if _, err := ParseList(text); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("ParseList(%q): %v; want an error with %q", text, err, want)
			}
		}
	}
}

func TestParseListLimit(t *testing.T) {
	var text strings.Builder
	for i := range MaxEntries {
		fmt.Fprintf(&text, "a.test/%d,", i)
	}
	if _, err := ParseList(text.String()); err != nil {
		t.Error(err)
	}
	if _, err := ParseList(text.String() + "a.test"); err == nil {
		t.Error("ParseList accepts more than MaxEntries entries")
	}
}

// FuzzParseList checks that Parse and net/url read the URL of each accepted entry as that entry.
func FuzzParseList(f *testing.F) {
	f.Add("Shop.example.com., http://a.test/api/~v1/, *.A.test/x")
	for _, texts := range invalidLists {
		f.Add(texts[0])
	}
	f.Fuzz(func(t *testing.T, text string) {
		entries, _ := ParseList(text)
		for _, e := range entries {
			if again, err := Parse(e.URL()); err != nil || again != e {
				t.Errorf("Parse(%q) = %v, %v; want %v", e.URL(), again, err, e)
			}
			if u, err := url.Parse(e.URL()); err != nil || u.Hostname() != e.Name || u.Path != e.Path {
				t.Errorf("url.Parse(%q) = %v, %v", e.URL(), u, err)
			}
		}
	})
}
