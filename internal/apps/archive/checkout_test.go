package archive

import (
	"strings"
	"testing"
	"testing/iotest"
)

func TestConvertToLF(t *testing.T) {
	for _, text := range []string{"", "\r", "a\r\nb\nc\r\r\n\r", strings.Repeat("a\r\n", 10000)} {
		want := strings.ReplaceAll(text, "\r\n", "\n")
		content, size, err := convertToLF(strings.NewReader(text), int64(len(text)))
		if err != nil || size != int64(len(want)) {
			t.Errorf("%.20q: got the size %d and the error %v, want %d", text, size, err, len(want))
		}
		if err := iotest.TestReader(content, []byte(want)); err != nil {
			t.Errorf("%.20q: %.200v", text, err)
		}
	}
}
