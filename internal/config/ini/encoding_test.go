package ini

import (
	"errors"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

func encode(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	encoded, err := e.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

// TestCertainEncodings checks files whose encoding is unambiguous.
func TestCertainEncodings(t *testing.T) {
	const text = "; café\n[a]\nx=Grüße, привет\n y\n"
	for name, file := range map[string]string{
		"plain":                  text,
		"mark":                   "\ufeff" + text,
		"marks within":           "\ufeff; c\n\ufeff" + text,
		"CRLF":                   strings.ReplaceAll(text, "\n", "\r\n"),
		"CR":                     strings.ReplaceAll(text, "\n", "\r"),
		"UTF-16LE with mark":     encode(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), text),
		"UTF-16BE with mark":     encode(t, unicode.UTF16(unicode.BigEndian, unicode.UseBOM), text),
		"zero byte in a comment": "; \x00\n" + text,
		"code page in a comment": "; caf\xe9 \xe0 # c\n" + text + "z=1 # \xff\n",
	} {
		d, err := Parse("f", file)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if v, _ := d.Lookup("a", "x"); v.Text != "Grüße, привет\ny" {
			t.Errorf("%s: %q", name, v.Text)
		}
	}
}

func TestFilesThatAreNotText(t *testing.T) {
	const text = "[a]\nx=příliš\n"
	for _, test := range []struct {
		name, file string
		line       int
		want       string
	}{
		{"code page", encode(t, charmap.Windows1250, text), 2,
			"'utf-8' codec can't decode byte 0xf8 in position 7 (file: 'f', line: 2): save the file as UTF-8"},
		{"UTF-16LE", encode(t, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), text), 1, "has a zero byte"},
		{"UTF-16BE", encode(t, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), text), 1, "has a zero byte"},
		{"zero byte", "[a] ; \x00\nx=\x00\n", 2, "has a zero byte"},
		{"damaged", "\xff\xfe[\x00\n\x00a", 2, "is damaged: save the file as UTF-8 (file: 'f', line: 2)"},
	} {
		_, err := Parse("f", test.file)
		bad, ok := errors.AsType[*EncodingError](err)
		if !ok || bad.Pos != (Position{"f", test.line}) || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want %q in line %d", test.name, err, test.want, test.line)
		}
	}
}

func TestParseStored(t *testing.T) {
	const text = "; café\n[a]\nx=привет\ny=\x00\n"
	for _, e := range []encoding.Encoding{
		encoding.Nop,
		unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM),
		unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
		unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		d, err := ParseStored("f", encode(t, e, text))
		if err != nil {
			t.Fatalf("%v: %v", e, err)
		}
		if v, _ := d.Lookup("a", "x"); v.Text != "привет" {
			t.Errorf("%v: x is %q", e, v.Text)
		}
	}
}
