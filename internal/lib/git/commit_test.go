package git

import (
	"encoding/xml"
	"html"
	"strings"
	"testing"
	"unicode/utf8"
)

const hash = "a1b2c3d4e5f60718293a4b5c6d7e8f9012345678"

func TestParseHeader(t *testing.T) {
	for value, want := range map[string]string{
		"":                                      "",
		"a1b2c3d Add currency":                  "",
		strings.Replace(hash, "e", "\x1b", 1):   "",
		hash:                                    "a1b2c3d",
		hash + hash[:24]:                        "a1b2c3d",
		hash + "-dirty Add%20%E2%82%AC":         `a1b2c3d-dirty "Add €"`,
		hash + " 100% C++":                      `a1b2c3d "100% C++"`,
		hash + " a%0D%0ABcc: b":                 `a1b2c3d "a Bcc: b"`,
		hash + " \x1b[2J\u009b\u202e\uffff\xff": `a1b2c3d "[2J ?"`,
		hash + " " + strings.Repeat("é", 101):   `a1b2c3d "` + strings.Repeat("é", 99) + `…"`,
	} {
		if got, ok := ParseHeader(value); got.String() != want || ok != (want != "") {
			t.Errorf("ParseHeader(%q) = %q, %v; want %q", value, got, ok, want)
		}
	}
}

func FuzzParseHeader(f *testing.F) {
	f.Add(hash + "-dirty <a> & %2541 \x00\ufffe\u2028" + strings.Repeat("é ", 80))
	f.Fuzz(func(t *testing.T, value string) {
		c, _ := ParseHeader(value)
		if again, _ := ParseHeader(c.EncodeHeader()); again != c {
			t.Errorf("%#v arrives as %#v", c, again)
		}
		var text string
		err := xml.Unmarshal([]byte("<s>"+html.EscapeString(c.Subject)+"</s>"), &text)
		if err != nil || text != c.Subject || utf8.RuneCountInString(text) > maxSubjectRunes {
			t.Errorf("the subject %q is too long, or invalid in XML: %v", c.Subject, err)
		}
	})
}
