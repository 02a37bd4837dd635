package process

import "testing"

func TestParseCheck(t *testing.T) {
	for s, want := range map[string]Check{
		"":                           {},
		"tcp://127.0.0.1:5432":       {CheckTCP, "tcp://127.0.0.1:5432"},
		"TCP://[::1]:80":             {CheckTCP, "tcp://[::1]:80"},
		"unix:///run/a b.sock":       {CheckUnix, "unix:///run/a b.sock"},
		"https://h/health?a=1":       {CheckHTTP, "https://h/health?a=1"},
		"Notify":                     {CheckNotify, "notify"},
		"log: ready in [0-9]+ ms":    {CheckLog, "ready in [0-9]+ ms"},
		"log:listens on http://.*":   {CheckLog, "listens on http://.*"},
		"/bin/true":                  {CheckCommand, "/bin/true"},
		"curl -f http://h/":          {CheckCommand, "curl -f http://h/"},
		"nc -z localhost:80":         {CheckCommand, "nc -z localhost:80"},
		"/srv/check=tcp://here:port": {CheckCommand, "/srv/check=tcp://here:port"},
	} {
		if got, err := ParseCheck(s); got != want || err != nil {
			t.Errorf("%q: %+v, %v", s, got, err)
		}
	}
	for s, want := range map[string]string{
		"127.0.0.1:5432":        `"127.0.0.1:5432" is not a command: write tcp://127.0.0.1:5432`,
		"tcp://h:99999":         `"tcp://h:99999" has no port: write tcp://HOST:PORT`,
		"tcp://h:80/":           `"tcp://h:80/" has no port: write tcp://HOST:PORT`,
		"http://h:port/":        `"http://h:port/" is not an address: write http://HOST:PORT/PATH`,
		"http:///health":        `"http:///health" is not an address: write http://HOST:PORT/PATH`,
		"log:":                  `log: has no pattern: write log:REGEX`,
		"log:ready (":           "error parsing regexp: missing closing ): `ready (`",
		"log://x":               `log:// is not one of tcp://, unix://, http://, https://`,
		"/bin/sh -c 'exit 0":    "No closing quotation",
		"http://h/ -H 'A: b'":   `"http://h/ -H 'A: b'" has text after the address: write only the address, or use a command such as curl`,
		`"http://127.0.0.1:80"`: `"http:// is not one of tcp://, unix://, http://, https://`,
	} {
		if got, err := ParseCheck(s); err == nil || err.Error() != want {
			t.Errorf("%q: %+v, %v", s, got, err)
		}
	}
}
