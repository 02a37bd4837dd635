package lint

import (
	"strings"
	"testing"
)

func TestSocketLengths(t *testing.T) {
	file := func(length int) string { return "/srv/" + strings.Repeat("s", length-len("/srv/")) }
	inFolder := func(length int) string { return file(length) + "/s" }
	const server, rest = "[unix_http_server]\nfile=", "[rest]\nport="
	const fastCGI = "[fcgi-program:a]\ncommand=/bin/cat\nsocket=unix://"
	for text, want := range map[string]string{
		server + file(107):      "",
		server + file(108):      "has 108 bytes",
		rest + file(107):        "",
		rest + file(108):        "has 108 bytes",
		fastCGI + file(107):     "",
		fastCGI + file(108):     "has 108 bytes",
		fastCGI + inFolder(105): "",
		server + inFolder(93):   "",
		server + inFolder(94):   "with a large pid",
		server + inFolder(99):   "with a large pid",
		server + inFolder(100):  "and that path is too long",
	} {
		got := ""
		for _, line := range found(t, machine(nil), text) {
			if strings.Contains(line, "Unix socket") {
				got += line
			}
		}
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
