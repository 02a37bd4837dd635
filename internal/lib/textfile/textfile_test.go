package textfile

import (
	"errors"
	"strings"
	"testing"
)

func TestDecode(t *testing.T) {
	long := strings.Repeat("x", 5000)
	for _, test := range []struct{ name, content, want string }{
		{"empty", "", ""},
		{"one byte", "a", "a"},
		{"UTF-8", "é\r\n", "é\r\n"},
		{"UTF-8 with a mark", "\ufeffé", "é"},
		{"a long file with a mark", "\ufeff" + long, long},
		{"only a mark", "\xff\xfe", ""},
		{"UTF-16LE", "\xff\xfe\xe9\x00\x3d\xd8\x00\xde", "é😀"},
		{"UTF-16BE", "\xfe\xff\x00\xe9\xd8\x3d\xde\x00", "é😀"},
		{"a code page", "p\xf8\xedli\x9a", "p\xf8\xedli\x9a"},
		{"a code page after a mark", "\ufeff\xe9", "\xe9"},
		{"a replacement character in UTF-8", "\ufeff\ufffd", "\ufffd"},
	} {
		if got, err := Decode("f", test.content); got != test.want || err != nil {
			t.Errorf("%s: got %q and %v, want %q", test.name, got, err, test.want)
		}
	}
}

func TestDecodeRefuses(t *testing.T) {
	for _, test := range []struct {
		name, content, position string
		want                    error
	}{
		{"UTF-16 without a mark", "a\x00b\x00", "f:1: ", ErrZeroByte},
		{"UTF-32", "\xff\xfe\x00\x00a\x00\x00\x00", "f:1: ", ErrZeroByte},
		{"all line ends", "a\nb\r\nc\rd\x00", "f:4: ", ErrZeroByte},
		{"an odd length", "\xff\xfea\x00\n\x00b", "f:2: ", ErrDamaged},
		{"half of a pair", "\xfe\xff\xd8\x3d\x00a", "f:1: ", ErrDamaged},
		{"damage after a zero byte", "\xff\xfe\x00\x00\n\x00b", "f:2: ", ErrDamaged},
	} {
		_, err := Decode("f", test.content)
		if !errors.Is(err, test.want) || !strings.HasPrefix(err.Error(), test.position) {
			t.Errorf("%s: got %v, want %s%v", test.name, err, test.position, test.want)
		}
	}
}
