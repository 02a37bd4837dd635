package crash

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestQuote(t *testing.T) {
	var output []string
	for i := range 50 {
		output = append(output, fmt.Sprint("\x1b[31m", i, "\r\xff", strings.Repeat("é", 900)))
	}
	quoted := Quote("web", output)
	if !strings.HasPrefix(quoted, "\nthe last lines of web:\n| 20 ") || strings.Count(quoted, "\n| ") != 30 {
		t.Errorf("got %q, want the lines 20 to 49", quoted)
	}
	if len(quoted) > maxQuotedBytes+100 || !utf8.ValidString(quoted) {
		t.Errorf("got %d bytes, want valid text of about %d bytes at most", len(quoted), maxQuotedBytes)
	}
	if got := RemoveQuotes("failed" + quoted + Quote("a check", []string{"", "no"}) + "\nhint"); got != "failed\nhint" {
		t.Errorf("got %q, want the message without both quotations", got)
	}
	if got := Quote("web", []string{" "}); got != "" {
		t.Errorf("got %q for blank output, want nothing", got)
	}
}
