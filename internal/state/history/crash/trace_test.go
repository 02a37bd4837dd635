package crash

import (
	"strings"
	"testing"
)

func TestCauseOfLongTraces(t *testing.T) {
	frames := func(frame string) string { return strings.Repeat(frame+"\n", 40) }
	for name, text := range map[string]string{
		"Ruby":    "app.rb:3:in `boot': CAUSE (PG::ConnectionBad)\nIs it running?\n" + frames("\tfrom a.rb:1:in `load'"),
		"Rake":    "rails aborted!\nPG::UndefinedTable: CAUSE\n" + frames("/srv/a.rb:1:in `load'"),
		"Node":    "TypeError: CAUSE\n" + frames("    at load (a.js:1:2)") + "Node.js v22",
		"Go":      "panic: CAUSE\n\ngoroutine 1:\n" + frames("main.f()\n\t/a.go:1"),
		"Python":  "Traceback:\n" + frames("  File \"a.py\", line 1\n    f()") + "DoesNotExist: CAUSE\nbye",
		"Laravel": "production.ERROR: CAUSE\n[stacktrace]\n" + frames("#1 /a.php(1): ViewException::wrap()") + `"}`,
		"unnamed": "CAUSE\n" + frames("\tfrom a.rb:1"),
	} {
		output := strings.Split("booting\n"+text+"\nEND", "\n")
		if i := FindCause(output); i < 0 || !strings.Contains(output[i], "CAUSE") {
			t.Errorf("%s: got line %d as the cause", name, i)
		}
		got := Quote("web", output)
		if !strings.Contains(got, "CAUSE") || !strings.HasSuffix(got, "END") || strings.Count(got, "\n| ") != maxQuotedLines {
			t.Errorf("%s: got %s, want the cause and the end", name, got)
		}
	}
}
